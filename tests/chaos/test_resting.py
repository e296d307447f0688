"""The comparison of the resting files notices each kind of damage."""

import pytest

from chaos import resting

OTHER_NAMES = "20: lists other names"
DAMAGE = {
    "none": (lambda file: None, []),
    "zeros": (lambda file: file.write_bytes(bytes(file.stat().st_size)), ["20/file-24: has other contents"]),
    "mode": (lambda file: file.chmod(0o700), ["20/file-24: has another mode"]),
    "lost": (lambda file: file.unlink(), [OTHER_NAMES, "20/file-24: ENOENT"]),
    "added": (lambda file: file.with_name("file-25").touch(), [OTHER_NAMES]),
}


@pytest.mark.parametrize(("damage", "expected"), DAMAGE.values(), ids=DAMAGE)
def test_damage_is_named(tmp_path, damage, expected):
    resting.create(top := tmp_path / "top", 25)
    assert len(list(top.glob("*/*"))) == 25
    damage(top / "20/file-24")
    assert resting.compare(top, 25) == [f"{top}/{line}" for line in expected]
