from tests.standins.conftest import installed, plane, programs

__all__ = ["installed", "plane", "programs"]
