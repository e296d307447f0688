"""Alerts and a dashboard for the sidecars' metrics, and the objects that set up monitoring."""
