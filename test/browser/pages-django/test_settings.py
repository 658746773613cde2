"""The example's settings, with quick logins and a second admin."""

from crm.settings import *

PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
ROOT_URLCONF = "test_urls"
