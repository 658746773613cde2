"""The example's routes, an admin with the digest's check below /checked/, and one with other widgets below /widgets/."""

from django.contrib.admin import AdminSite, StackedInline
from django.urls import path

from crm import urls
from crm.admin import CustomerAdmin
from crm.digest import CheckedForm
from crm.models import Contact, Country, Customer, Tag

checked = AdminSite(name="checked")
checked.register(Customer, CustomerAdmin, form=CheckedForm)


class Stacked(StackedInline):
    model = Contact
    extra = 0


widgets = AdminSite(name="widgets")
widgets.register([Country, Tag], search_fields=["name"], ordering=["name"])
widgets.register(Customer, autocomplete_fields=["country", "tags"], inlines=[Stacked])

urlpatterns = [*urls.urlpatterns, path("checked/", checked.urls), path("widgets/", widgets.urls)]
