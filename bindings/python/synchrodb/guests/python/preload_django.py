"""The zygote imports this module, and with it the parts of Django that need no settings."""

from __future__ import annotations

import contextlib
import importlib
import random

import asgiref.local

_MODULES = ("django.test", "django.test.runner", "django.urls", "django.utils.log",
            "django.core.management.commands.migrate", "django.core.management.commands.check",
            "django.core.management.commands.createcachetable", "django.core.serializers.json",
            "django.core.serializers.pyyaml", "django.core.serializers.xml_serializer",
            "django.core.mail", "django.db.backends.sqlite3.base", "django.views.debug",
            "django.template.defaulttags", "django.template.loader_tags", "django.contrib.auth",
            "django.contrib.auth.hashers", "django.contrib.auth.password_validation")

# Older versions of asgiref draw a name for a private attribute of each `Local`. Processes may share
# these names, but the zygote would refuse Django for drawing from the program's generator.
if vars(asgiref.local).get("random") is random:
    vars(asgiref.local)["random"] = random.Random(0)

for _name in _MODULES:
    with contextlib.suppress(Exception):  # the test meets the error itself, if it matters
        importlib.import_module(_name)
