"""The example's routes, and below /checked/ an admin that has the digest's check."""

from django.contrib.admin import AdminSite
from django.urls import path

from crm import urls
from crm.admin import CustomerAdmin
from crm.digest import CheckedForm
from crm.models import Customer

checked = AdminSite(name="checked")
checked.register(Customer, CustomerAdmin, form=CheckedForm)

urlpatterns = [*urls.urlpatterns, path("checked/", checked.urls)]
