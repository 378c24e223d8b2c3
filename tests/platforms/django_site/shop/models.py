"""The tables of the shop."""
#  SPDX-License-Identifier: MPL-2.0
from django.db import models


class Order(models.Model):
    result_id = models.CharField(max_length=63)
    shipped = models.BooleanField(default=False)
