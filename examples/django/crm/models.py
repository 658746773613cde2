"""Customers and their contacts. No model has a version or a lock."""

from django.db import models


class Named(models.Model):
    name = models.CharField(max_length=100)

    class Meta:
        abstract = True

    def __str__(self) -> str:
        return self.name


class Country(Named):
    class Meta:
        verbose_name_plural = "countries"


class Tag(Named):
    pass


class Customer(Named):
    phone = models.CharField(max_length=30, blank=True)
    country = models.ForeignKey(Country, on_delete=models.PROTECT)
    status = models.CharField(max_length=10, choices={"lead": "Lead", "active": "Active"}, default="lead")
    key_account = models.BooleanField(default=False)
    credit_limit = models.PositiveIntegerField(default=1000)
    renewal = models.DateField(null=True, blank=True)
    notes = models.TextField(blank=True)
    tags = models.ManyToManyField(Tag, blank=True)
    contract = models.FileField(blank=True)


class Contact(Named):
    customer = models.ForeignKey(Customer, on_delete=models.CASCADE)
    phone = models.CharField(max_length=30, blank=True)
