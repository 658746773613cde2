"""Settings for this machine only. The variable DATA names the folder of the database and the uploads."""

import os
from pathlib import Path

DATA = Path(os.environ["DATA"])

DEBUG = True
SECRET_KEY = "This example serves only this machine, so its key is public"
ROOT_URLCONF = "crm.urls"
TIME_ZONE = "UTC"
STATIC_URL = "static/"
MEDIA_URL = "uploads/"
MEDIA_ROOT = DATA / "uploads"

DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.sqlite3",
        "NAME": DATA / "crm.db",
        "OPTIONS": {"transaction_mode": "IMMEDIATE"},
    }
}

INSTALLED_APPS = [
    "crm",  # first, so that its templates extend the admin's
    "django.contrib.admin",
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.messages",
    "django.contrib.sessions",
    "django.contrib.staticfiles",
]

MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
]

TEMPLATES = [
    {
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "APP_DIRS": True,
        "OPTIONS": {
            "context_processors": [
                "django.template.context_processors.request",
                "django.contrib.auth.context_processors.auth",
                "django.contrib.messages.context_processors.messages",
            ]
        },
    }
]
