"""The ctypes binding of libxce: JSON calls, job subscriptions and errors."""

from __future__ import annotations

import contextlib
import ctypes
import functools
import json
import os
import threading
from collections.abc import Callable, Iterator, Sequence
from ctypes import POINTER, byref, c_char_p, c_int, c_void_p
from typing import Any

from xce import _library
from xce._errors import Error

_PushHandler = ctypes.CFUNCTYPE(None, c_void_p, c_void_p, c_void_p)
_DisconnectHandler = ctypes.CFUNCTYPE(None, c_void_p, c_void_p)
_OUTCOME_MAYBE = 2


class _LastError(ctypes.Structure):
    """The beginning of xce_error_t, and room for the rest."""

    _fields_ = [
        ("status", ctypes.c_int),
        ("outcome", ctypes.c_int),
        ("attempts", ctypes.c_int),
        ("job", ctypes.c_uint64),
        ("same_body", ctypes.c_bool),
        ("message", ctypes.c_char * 512),
        ("rest", ctypes.c_char * 8192),
    ]


class _Config(ctypes.Structure):
    """The beginning of xce_client_config_t, and room for the rest."""

    _fields_ = [
        ("nmasters", ctypes.c_int),
        ("masters", ctypes.c_char * 256 * 4),
        ("master_ports", ctypes.c_uint16 * 4),
        ("rest", ctypes.c_uint64 * 8192),
    ]


@functools.cache
def _lib() -> ctypes.CDLL:
    lib = _library.load()
    signatures: dict[str, tuple[Any, list[Any]]] = {
        "xce_errname": (c_char_p, [c_int]),
        "xce_event_json": (c_int, [c_void_p, POINTER(c_void_p)]),
        "xce_free_json": (None, [c_void_p]),
        "xce_is_retriable": (ctypes.c_bool, [c_int]),
        "xcecli_ctx_free": (None, [c_void_p]),
        "xcecli_error_json": (c_int, [c_int, POINTER(c_void_p)]),
        "xcecli_json": (c_int, [c_void_p, c_char_p, c_char_p, POINTER(c_void_p)]),
        "xcecli_set_deadline": (None, [c_void_p, c_int]),
        "xcecli_set_disconnect_handler": (c_int, [c_void_p, _DisconnectHandler, c_void_p]),
        "xcecli_set_push_handler": (c_int, [c_void_p, _PushHandler, c_void_p]),
        "xcecli_start": (c_int, [c_void_p]),
        "xcecli_stop": (None, [c_void_p]),
        "xcecli_subscribe_jobs": (c_int, [c_void_p, POINTER(ctypes.c_uint64), ctypes.c_size_t]),
        "xcecli_unsubscribe": (c_int, [c_void_p]),
    }
    for name, (result, arguments) in signatures.items():
        function = getattr(lib, name)
        function.restype, function.argtypes = result, arguments
    return lib


def _check(status: int) -> int:
    """Raises this thread's last error if `status` is negative."""
    if status >= 0:
        return status
    last = _LastError()
    _lib().xcecli_last_error(byref(last))
    name = _lib().xce_errname(status).decode()
    raise Error(
        f"{last.message.decode(errors='replace') or name} ({name})",
        name,
        retriable=_lib().xce_is_retriable(status),
        outcome_unknown=last.status == status and last.outcome == _OUTCOME_MAYBE,
        job_id=last.job or None,
        **_last_reason(status),
    )


def _last_reason(status: int) -> dict[str, Any]:
    """The cause of this thread's last error."""
    text = c_void_p()
    if (size := _lib().xcecli_error_json(status, byref(text))) < 0:
        return {}
    error = json.loads(_take_text(text, size))
    return {key: error[key] for key in ("reason_code", "reason_arguments", "retry_class")}


def _take_text(text: c_void_p, size: int) -> bytes:
    try:
        return ctypes.string_at(text, size)
    finally:
        _lib().xce_free_json(text)


def _json_call(context: c_void_p | None, operation: str, request: dict[str, Any]) -> Any:
    answer = c_void_p()
    text = json.dumps(request).encode()
    size = _check(_lib().xcecli_json(context, operation.encode(), text, byref(answer)))
    return json.loads(_take_text(answer, size))


def validate(operation: str, **request: Any) -> Any:
    """Checks a request without sending it. Raises Error if it is invalid."""
    return _json_call(None, operation, request)


class Context:
    """A libxce context, which finds the primary controller and follows it. Thread-safe."""

    def __init__(self) -> None:
        config = _Config()
        _check(_lib().xce_client_config_load(byref(config)))
        self.controllers = [
            f"{config.masters[i].value.decode()}:{config.master_ports[i]}"
            for i in range(config.nmasters)
        ]
        self._context = c_void_p()
        _check(_lib().xcecli_ctx_init(byref(self._context), byref(config)))
        self._pid = os.getpid()
        self._lock = threading.RLock()
        self._users = 0
        self._closed = False
        self._handlers: tuple[object, ...] = ()

    def set_handlers(
        self, event: Callable[[bytes], None], disconnected: Callable[[], None]
    ) -> None:
        """Both run on libxce's thread and must not block. `event` receives JSON text."""

        def push(_context: int, pushed: int, _argument: int) -> None:
            text = c_void_p()
            size = _lib().xce_event_json(pushed, byref(text))
            if size > 0:
                event(_take_text(text, size))

        self._handlers = _PushHandler(push), _DisconnectHandler(lambda *_: disconnected())
        _check(_lib().xcecli_set_push_handler(self._context, self._handlers[0], None))
        _check(_lib().xcecli_set_disconnect_handler(self._context, self._handlers[1], None))

    def start(self, deadline_s: float) -> None:
        """Connects to any controller. After a failure, later calls keep trying."""
        with self._use(deadline_s) as context:
            _check(_lib().xcecli_start(context))

    def call(self, operation: str, request: dict[str, Any], deadline_s: float) -> Any:
        """Runs one operation of the JSON interface (docs/reference/c-api.md). Raises Error."""
        with self._use(deadline_s) as context:
            return _json_call(context, operation, request)

    def subscribe(self, ids: Sequence[int], deadline_s: float) -> None:
        """Replaces the subscription with one for these jobs, or ends it if there are none."""
        with self._use(deadline_s) as context:
            if ids:
                _check(
                    _lib().xcecli_subscribe_jobs(
                        context, (ctypes.c_uint64 * len(ids))(*ids), len(ids)
                    )
                )
            else:
                _check(_lib().xcecli_unsubscribe(context))

    def close(self) -> None:
        """Cancels the calls in progress. The last of them frees the context."""
        with contextlib.suppress(Error), self._use(0) as context:
            self._closed = True
            _lib().xcecli_stop(context)

    @contextlib.contextmanager
    def _use(self, deadline_s: float) -> Iterator[c_void_p]:
        if os.getpid() != self._pid:
            raise Error(
                "a connection cannot be used after fork(); create a new one", "E_XCE_FORKED"
            )
        with self._lock:
            if self._closed:
                raise Error("the connection is closed", "ECANCELED")
            self._users += 1
        try:
            _lib().xcecli_set_deadline(self._context, max(1, round(deadline_s * 1000)))
            yield self._context
        finally:
            with self._lock:
                self._users -= 1
                last = self._closed and self._users == 0
            if last:
                _lib().xcecli_ctx_free(self._context)
