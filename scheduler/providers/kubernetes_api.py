"""Requests to one namespace of a Kubernetes cluster, through the official client library."""

from __future__ import annotations

import json
from http import HTTPStatus
from typing import Any

from protocol import Deadline, NoAnswer, Refusal

Object = dict[str, Any]


class NotFound(Refusal):
    """The object or the namespace does not exist."""


class Namespace:
    """Every method raises Refusal if the request had no effect, and otherwise NoAnswer."""

    def __init__(self, url: str, ca_file: str, token: str, name: str, deadline: Deadline) -> None:
        # Imported late, so that invalid settings are reported on a machine without the library.
        try:
            from kubernetes import client
        except ImportError as error:
            raise Refusal(f"install the package python3-kubernetes: {error}") from None
        configuration = client.Configuration()
        configuration.host = url
        configuration.ssl_ca_cert = ca_file
        configuration.retries = False
        self._core = client.CoreV1Api(
            client.ApiClient(configuration, "Authorization", f"Bearer {token}")
        )
        self._url = url
        self._name = name
        self._deadline = deadline

    def create_pod(self, pod: Object) -> Object:
        """Returns the pod as the API server has stored it."""
        return self._call("create_namespaced_pod", body=pod)

    def create_secret(self, secret: Object) -> None:
        """Creates a secret."""
        self._call("create_namespaced_secret", body=secret)

    def delete_pod(self, name: str, grace_s: int) -> bool:
        """Begins to delete a pod. Returns False if there is none."""
        try:
            self._call("delete_namespaced_pod", name=name, grace_period_seconds=grace_s)
        except NotFound:
            return False
        return True

    def list_pods(self, selector: str) -> list[Object]:
        """Returns all pods with these labels."""
        return list(self._call("list_namespaced_pod", label_selector=selector)["items"])

    def _call(self, method: str, **arguments: Any) -> Object:
        from kubernetes.client import ApiException
        from urllib3 import exceptions

        left_s = self._deadline.check()
        try:
            response = getattr(self._core, method)(
                namespace=self._name,
                _request_timeout=(left_s / 2, left_s),  # to connect, and to read
                _preload_content=False,  # the library's models reject values that are new to it
                **arguments,
            )
            return dict(json.loads(response.data))
        except ApiException as error:
            raise _failure(error.status, _message_in(error.body) or error.reason) from None
        except (exceptions.NewConnectionError, exceptions.ConnectTimeoutError) as error:
            raise Refusal(f"cannot connect to {self._url}: {error}") from None
        except (exceptions.HTTPError, ValueError) as error:
            raise NoAnswer(f"no valid answer from {self._url}: {error}") from None


def _message_in(body: bytes | None) -> str:
    try:
        return str(json.loads(body or b"")["message"])
    except (ValueError, KeyError, TypeError):
        return ""


def _failure(status: int, message: str) -> Exception:
    text = f"Kubernetes: {message}"
    if status == HTTPStatus.NOT_FOUND:
        return NotFound(text)
    # After a conflict, the object exists.
    is_refusal = status // 100 == 4 and status != HTTPStatus.CONFLICT
    return Refusal(text) if is_refusal else NoAnswer(text)
