// Brings the page up to date and helps to find things in it. Whatever it shows was made by the server.
"use strict";

const EVERY = 3000; // milliseconds
const OLD = 120; // seconds after which what was read last is not of now
const byId = (id) => document.getElementById(id);
let version = "";
let answered = new Date();

// Changes `old` into `fresh`, and keeps what is the same: with it focus, selection, and what a person unfolded.
function patch(old, fresh) {
  if (old.isEqualNode(fresh) || old.nodeName === "INPUT") return;
  if (old.nodeName !== fresh.nodeName || old.nodeType !== Node.ELEMENT_NODE) {
    old.replaceWith(fresh);
    return;
  }
  for (const { name } of [...old.attributes]) {
    if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  const [before, now] = [[...old.childNodes], [...fresh.childNodes]];
  now.forEach((child, place) => (place < before.length ? patch(before[place], child) : old.append(child)));
  before.slice(now.length).forEach((child) => child.remove());
}

function warn(text) {
  const warning = byId("old");
  if (warning.textContent !== text) warning.textContent = text;
}

async function update() {
  if (document.hidden || !byId("follow").checked) return;
  try {
    const answer = await fetch("./", {
      headers: { "If-None-Match": version },
      cache: "no-store",
      signal: AbortSignal.timeout(10000),
    });
    if (answer.status === 200) {
      const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
      version = answer.headers.get("ETag");
      document.title = fresh.title;
      patch(document.querySelector("main"), fresh.querySelector("main"));
      patch(byId("read"), fresh.getElementById("read"));
      find();
      look();
    } else if (answer.status !== 304) {
      throw new Error(answer.statusText);
    }
    answered = new Date();
    const age = Number(answer.headers.get("Age"));
    warn(age > OLD ? `Not up to date: Kubernetes was read ${Math.round(age / 60)} minutes ago.` : "");
  } catch {
    warn(`Not up to date since ${answered.toLocaleTimeString()}: kubectl gluster page does not answer.`);
  }
}

// Shows the readings of the curves at a place; without one, where the slider is.
function look(place) {
  const curves = document.querySelector(".curves");
  const [back, when] = [byId("back"), byId("when")];
  if (!curves) return;
  const times = JSON.parse(curves.dataset.times);
  const last = times.length - 1;
  const follows = back.value === back.max;
  back.max = last;
  if (follows) back.value = last;
  const at = Math.min(place ?? Number(back.value), last);
  for (const reading of curves.querySelectorAll("[data-readings]")) {
    reading.textContent = JSON.parse(reading.dataset.readings)[at];
  }
  for (const cursor of curves.querySelectorAll(".cursor")) {
    cursor.setAttribute("d", at === last ? "" : `M${at + 0.5} 0V100`);
  }
  when.textContent = at === last ? "now" : times[at];
  const said = [...curves.querySelectorAll("figcaption")].map((one) => one.firstChild.textContent + one.children[0].textContent);
  back.setAttribute("aria-valuetext", `${when.textContent}: ${said.join(", ")}`);
}

function hover(event) {
  const drawn = event.target.closest?.(".curves svg");
  if (!drawn || event.pointerType !== "mouse") return;
  const { left, width } = drawn.getBoundingClientRect();
  look(Math.floor(((event.clientX - left) / width) * drawn.viewBox.baseVal.width));
}

// Leaves the copies that have every word that was typed.
function find() {
  const field = byId("find");
  if (!field) return;
  const words = field.value.toLowerCase().split(/\s+/).filter(Boolean);
  const rows = [...document.querySelectorAll("#copies tbody tr")];
  for (const row of rows) {
    const text = row.textContent.toLowerCase();
    row.hidden = !words.every((word) => text.includes(word));
  }
  const left = rows.filter((row) => !row.hidden).length;
  document.querySelector("output[for=find]").textContent = words.length ? `${left} of ${rows.length}` : "";
}

document.body.classList.add("live");
document.addEventListener("input", ({ target }) => {
  if (target.id === "find") find();
  if (target.id === "back") look();
  if (target.id === "follow") update();
});
document.addEventListener("pointermove", hover);
document.addEventListener("pointerout", (event) => event.target.closest?.(".curves") && look());
document.addEventListener("visibilitychange", update);
look();
setInterval(update, EVERY);
