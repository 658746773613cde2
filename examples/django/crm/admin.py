"""An ordinary admin. Comity's only part here is the column that names the editor."""

from django.contrib import admin
from django.urls import reverse
from django.utils.html import format_html

from .models import Contact, Country, Customer, Tag

admin.site.register([Country, Tag])


class ContactInline(admin.TabularInline):
    model = Contact
    extra = 1


@admin.register(Customer)
class CustomerAdmin(admin.ModelAdmin):
    list_display = ["name", "phone", "status", "editor"]
    filter_horizontal = ["tags"]
    radio_fields = {"status": admin.HORIZONTAL}
    inlines = [ContactInline]

    def editor(self, customer: Customer) -> str:
        address = reverse("admin:crm_customer_change", args=[customer.pk])
        return format_html('<span data-comity-who="{}"></span>', address)
