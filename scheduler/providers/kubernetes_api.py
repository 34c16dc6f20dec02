"""Requests to one namespace of a Kubernetes cluster, through the official client library."""

from __future__ import annotations

import contextlib
import json
import random
import time
from http import HTTPStatus
from typing import Any

from protocol import LEAST_START_S, Deadline, NoAnswer, Refusal

Object = dict[str, Any]

MAX_ATTEMPTS, MAX_UNANSWERED = 8, 3  # of one request
FIRST_BACKOFF_S, LONGEST_BACKOFF_S = 0.1, 2.0


class NotFound(Refusal):
    """The object or the namespace does not exist."""


class _Busy(Refusal):
    """The request was throttled, or conflicted with another one, for example over a quota."""


class _AlreadyExists(NoAnswer):
    """An earlier attempt has created the object."""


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
        try:
            return self._call("create_namespaced_pod", body=pod)
        except _AlreadyExists:
            selector = f"metadata.name={pod['metadata']['name']}"
            with contextlib.suppress(Refusal, IndexError):
                return dict(self._call("list_namespaced_pod", field_selector=selector)["items"][0])
            raise

    def create_secret(self, secret: Object) -> None:
        """Creates a secret."""
        with contextlib.suppress(_AlreadyExists):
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
        """Repeats a request that may work later. That is safe, because objects have fixed names."""
        attempts = unanswered = 0
        while True:
            try:
                return self._attempt(method, arguments)
            except _AlreadyExists:
                raise
            except (Refusal, NoAnswer) as error:
                attempts += 1
                unanswered += isinstance(error, NoAnswer)
                pause_s = min(FIRST_BACKOFF_S * 2 ** (attempts - 1), LONGEST_BACKOFF_S)
                if (
                    not isinstance(error, (_Busy, NoAnswer))
                    or attempts == MAX_ATTEMPTS
                    or unanswered == MAX_UNANSWERED
                    or self._deadline.left_s() < pause_s + LEAST_START_S
                ):
                    # An unanswered attempt can still take effect, even if later ones are refused.
                    raise (NoAnswer(str(error)) if unanswered else error) from None
            time.sleep(random.uniform(0.5, 1) * pause_s)

    def _attempt(self, method: str, arguments: Object) -> Object:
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
            message = _field_of(error.body, "message") or error.reason
            raise _failure(error.status, _field_of(error.body, "reason"), message) from None
        except (exceptions.NewConnectionError, exceptions.ConnectTimeoutError) as error:
            raise Refusal(f"cannot connect to {self._url}: {error}") from None
        except (exceptions.HTTPError, ValueError) as error:
            raise NoAnswer(f"no valid answer from {self._url}: {error}") from None


def _field_of(body: bytes | None, name: str) -> str:
    try:
        return str(json.loads(body or b"")[name])
    except (ValueError, KeyError, TypeError):
        return ""


def _failure(status: int, reason: str, message: str) -> Exception:
    text = f"Kubernetes: {message}"
    if status == HTTPStatus.NOT_FOUND:
        return NotFound(text)
    if reason == "AlreadyExists":
        return _AlreadyExists(text)
    if reason == "Conflict" or status == HTTPStatus.TOO_MANY_REQUESTS:
        return _Busy(text)
    # After a conflict of another kind, the object may exist.
    is_refusal = status // 100 == 4 and status != HTTPStatus.CONFLICT
    return Refusal(text) if is_refusal else NoAnswer(text)
