"""libxce by ctypes: one function that takes and gives JSON, and how the library says what went wrong."""

from __future__ import annotations

import ctypes
import json
from typing import Any

_lib = ctypes.CDLL("libxce.so.0")
_lib.xcecli_ctx_init.argtypes = [ctypes.POINTER(ctypes.c_void_p), ctypes.c_char_p]
_lib.xcecli_json.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_char_p, ctypes.POINTER(ctypes.c_void_p)]
_lib.xcecli_start.argtypes = _lib.xcecli_ctx_free.argtypes = _lib.xce_free_json.argtypes = [ctypes.c_void_p]
_lib.xcecli_ctx_free.restype = _lib.xce_free_json.restype = None
_lib.xce_errname.restype = ctypes.c_char_p
_lib.xce_is_retriable.restype = ctypes.c_bool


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


class Error(Exception):
    """The cluster has refused a request, or cannot be reached."""

    def __init__(self, status: int) -> None:
        last = _LastError()
        _lib.xcecli_last_error(ctypes.byref(last))
        self.name: str = _lib.xce_errname(status).decode()  # "E_XCE_PERM"
        self.retriable: bool = _lib.xce_is_retriable(status)
        # The write may have been applied, whatever `name` says. 2 is XCE_OUTCOME_MAYBE.
        self.outcome_unknown: bool = last.status == status and last.outcome == 2
        super().__init__(f"{last.message.decode(errors='replace') or self.name} ({self.name})")


class Cluster:
    """A connection that finds the primary controller and follows it. Any thread may call."""

    def __init__(self) -> None:
        config = ctypes.create_string_buffer(1 << 16)  # an xce_client_config_t, which may grow
        self._context = ctypes.c_void_p()
        for status in (
            _lib.xce_client_config_load(config),
            _lib.xcecli_ctx_init(ctypes.byref(self._context), config),
        ):
            if status < 0:
                raise Error(status)
        _lib.xcecli_start(self._context)  # not reached yet? Calls go on trying.

    def call(self, operation: str, **request: Any) -> Any:
        """One operation of docs/reference/c-api.md, "JSON". Raises Error when it is refused, or not answered in time."""
        answer = ctypes.c_void_p()
        text = json.dumps(request).encode()
        status = _lib.xcecli_json(self._context, operation.encode(), text, ctypes.byref(answer))
        if status < 0:
            raise Error(status)
        try:
            return json.loads(ctypes.string_at(answer, status))
        finally:
            _lib.xce_free_json(answer)

    def close(self) -> None:
        """No call may be under way."""
        _lib.xcecli_ctx_free(self._context)
