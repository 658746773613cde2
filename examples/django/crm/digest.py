"""Refuses a POST if the record has changed since its form was loaded. A ModelAdmin sets `form = CheckedForm`."""

from typing import Any

from django import forms
from django.core.serializers import serialize
from django.db.models import Model
from django.utils.crypto import salted_hmac


def digest_of(record: Model) -> str:
    """The digest covers the record's fields, its many-to-many choices, and the rows that point to it."""
    sets = [getattr(record, one.accessor_name) for one in record._meta.related_objects if one.one_to_many]
    rows = [row for one in sets for row in one.order_by("pk")]
    return salted_hmac("version", serialize("json", [record, *rows]), algorithm="sha256").hexdigest()


class CheckedForm(forms.ModelForm):
    version = forms.CharField(widget=forms.HiddenInput, required=False)

    def __init__(self, *args: Any, instance: Model | None = None, **kwargs: Any) -> None:
        version = digest_of(instance) if instance else ""  # first, so that it is never newer than the form's values
        super().__init__(*args, instance=instance, **kwargs)
        self.initial["version"] = version

    def clean(self) -> dict[str, Any]:
        # The admin checks and saves in one transaction, so the record stays locked until the save.
        stored = self._meta.model._default_manager.select_for_update().filter(pk=self.instance.pk).first()
        if stored and digest_of(stored) != self.cleaned_data.get("version"):
            raise forms.ValidationError("This record has changed meanwhile. Save again, or reload the page.")
        return super().clean()
