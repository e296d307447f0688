import pytest


@pytest.fixture
def site(tmp_path, monkeypatch, capsys):
    from tests.sidecar.operations.recovery.site import Site

    monkeypatch.setattr("os.chown", lambda *_, **__: None)  # it needs root
    return Site(tmp_path, monkeypatch, capsys)
