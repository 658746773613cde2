"""A Django project with one app, whose only pages are the admin's."""
