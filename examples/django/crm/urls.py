"""The admin, and the route at which Comity's server asks who is logged in."""

from django.contrib import admin
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import path
from django.views.generic import RedirectView


def me(request: HttpRequest) -> HttpResponse:
    user = request.user
    if not user.is_staff:
        return HttpResponse(status=401)
    return JsonResponse({"user": user.pk, "name": user.get_full_name() or user.get_username(), "space": None})


urlpatterns = [
    path("", RedirectView.as_view(pattern_name="admin:crm_customer_changelist")),
    path("admin/", admin.site.urls),
    path("api/me", me),
]
