"""Calls of EC2's API that end by the deadline, and that say whether they may have had an effect."""

from __future__ import annotations

import random
import signal
import time
from collections.abc import Mapping
from typing import Any

from protocol import LEAST_START_S, Deadline, NoAnswer, Refusal

THROTTLED = {"RequestLimitExceeded", "Throttling", "ThrottlingException", "RequestThrottled"}
# EC2 reports these with a status of 500, although they are certain to have started nothing.
NO_CAPACITY = {
    "InsufficientCapacity",
    "InsufficientHostCapacity",
    "InsufficientInstanceCapacity",
    "InsufficientReservedInstanceCapacity",
    "InsufficientVolumeCapacity",
    "InsufficientAddressCapacity",
    "UnfulfillableCapacity",
}
MAX_UNANSWERED = 4  # attempts of one call
FIRST_BACKOFF_S, LONGEST_BACKOFF_S = 0.1, 4.0
CONNECT_TIMEOUT_S, READ_TIMEOUT_S = 5, 20


class Rejected(Refusal):
    """EC2 has refused the request with this error code."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class _DeadlinePassed(BaseException):
    """Interrupts an attempt. It is not an Exception, which the SDK would catch."""


def _interrupt(*_: object) -> None:
    raise _DeadlinePassed


class Api:
    """A client of EC2. Use it only on the main thread."""

    def __init__(
        self, deadline: Deadline, region: str, endpoint_url: str, config: Mapping[str, str]
    ) -> None:
        """`config` has variables of a botocore session. Empty values keep their defaults."""
        try:
            import boto3
            import botocore.config
            import botocore.exceptions
            import botocore.session
        except ImportError:
            raise Refusal("the Python package boto3 is not installed") from None
        self._deadline = deadline
        self._errors = botocore.exceptions
        # The SDK's own retries know nothing of the deadline, and hide lost replies.
        client_config = botocore.config.Config(
            retries={"total_max_attempts": 1},
            connect_timeout=CONNECT_TIMEOUT_S,
            read_timeout=READ_TIMEOUT_S,
        )
        try:
            session = botocore.session.Session()
            for name, value in config.items():
                if value:
                    session.set_config_variable(name, value)
            self._client = boto3.Session(botocore_session=session).client(
                "ec2", region_name=region, endpoint_url=endpoint_url or None, config=client_config
            )
        except (self._errors.BotoCoreError, ValueError) as error:
            raise Refusal(f"cannot set up the AWS SDK: {error}") from None
        signal.signal(signal.SIGALRM, _interrupt)
        self.last_reply_xml = b""
        self._client.meta.events.register("after-call.ec2", self._keep_reply)

    def add_raw_parameters(self, action: str, parameters: Mapping[str, str]) -> None:
        """Adds these to each request, such as RunInstances, unless the SDK has set them."""

        def add(params: dict[str, Any], **_: object) -> None:
            params["body"] = {**parameters, **params["body"]}

        self._client.meta.events.register(f"before-call.ec2.{action}", add)

    def _keep_reply(self, http_response: Any, **_: object) -> None:
        self.last_reply_xml = http_response.content

    def call(self, operation: str, **parameters: Any) -> Any:
        """Returns the reply to an idempotent request, which every attempt repeats unchanged.

        Raises Refusal if no attempt had an effect, and otherwise NoAnswer.
        """
        errors = self._errors
        unanswered = 0
        backoff_s = FIRST_BACKOFF_S
        code = ""
        cause = "not tried: too little time is left before the deadline of the call"
        while unanswered < MAX_UNANSWERED and self._deadline.left_s() > LEAST_START_S:
            try:
                return self._attempt(operation, parameters)
            except errors.ClientError as error:
                detail = error.response.get("Error", {})
                code = detail.get("Code", "")
                status = error.response.get("ResponseMetadata", {}).get("HTTPStatusCode", 500)
                cause = f"{code}: {detail.get('Message', '')}"
                if code == "IdempotentParameterMismatch":  # the token has started something
                    raise NoAnswer(cause) from None
                if code not in THROTTLED:
                    if code in NO_CAPACITY or 400 <= status < 500:
                        break
                    unanswered += 1
            except (
                errors.ParamValidationError,
                errors.NoCredentialsError,
                errors.CredentialRetrievalError,
                errors.EndpointConnectionError,
                errors.ConnectTimeoutError,
            ) as error:  # nothing was sent
                cause = str(error)
                break
            except _DeadlinePassed:
                raise NoAnswer("EC2 did not reply before the deadline") from None
            except Exception as error:  # the SDK has no base class for unreadable replies
                cause = str(error)
                unanswered += 1
            time.sleep(max(min(random.uniform(0.5, 1) * backoff_s, self._deadline.left_s()), 0))
            backoff_s = min(2 * backoff_s, LONGEST_BACKOFF_S)
        # An unanswered attempt can still take effect, whatever later attempts were told.
        raise NoAnswer(cause) if unanswered else Rejected(code, cause)

    def _attempt(self, operation: str, parameters: Mapping[str, Any]) -> Any:
        signal.setitimer(signal.ITIMER_REAL, self._deadline.check())
        try:
            return getattr(self._client, operation)(**parameters)
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
