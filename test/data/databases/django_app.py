"""A Django application in one file, which stores and lists orders."""
import os
from wsgiref.simple_server import make_server

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection, models
from django.http import JsonResponse
from django.urls import path

DATABASE = {
    "ENGINE": "django.db.backends.postgresql",
    "NAME": "postgres",
    "USER": "postgres",
    "HOST": os.environ["PG_HOST"],
    "PORT": os.environ["PG_PORT"],
}
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test", DATABASES={"default": DATABASE})
application = get_wsgi_application()


class Order(models.Model):
    number = models.IntegerField(primary_key=True)

    class Meta:
        app_label = "shop"


urlpatterns = [
    path("", lambda _: JsonResponse({})),
    path("orders", lambda _: JsonResponse([order.number for order in Order.objects.all()], safe=False)),
    path("orders/<int:number>", lambda _, number: JsonResponse(Order.objects.create(number=number).pk, safe=False)),
]

if Order._meta.db_table not in connection.introspection.table_names():
    with connection.schema_editor() as editor:
        editor.create_model(Order)
make_server(os.environ["HOST"], int(os.environ["PORT"]), application).serve_forever()
