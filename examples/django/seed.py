"""Creates the tables. An empty database gets three accounts and some customers."""

from datetime import date

import django
from django.core.management import call_command
from django.db import transaction

django.setup()
call_command("migrate", run_syncdb=True, verbosity=0)

from django.contrib.auth.models import User
from crm.models import Country, Customer, Tag

if not User.objects.exists():
    with transaction.atomic():
        for name in ["Ann", "Ben", "Cleo"]:
            User.objects.create_superuser(name.lower(), password=name.lower(), first_name=name)
        countries = [Country.objects.create(name=name) for name in ["Britain", "France", "Spain"]]
        tags = [Tag.objects.create(name=name) for name in ["Retail", "Export", "Online"]]
        for at, name in enumerate(["Alder Bakery", "Birch Books", "Cedar Cycles", "Elm Optics", "Fir Foods"]):
            customer = Customer.objects.create(
                name=name,
                phone=f"020 7946 010{at}",
                country=countries[at % 3],
                renewal=date(2030, at + 1, 15),
                notes="Orders each spring.\nPrefers a call to a letter.",
            )
            customer.tags.add(tags[at % 3])
            for contact in ["Pat Miller", "Sam Okafor"]:
                customer.contact_set.create(name=contact, phone=customer.phone)
