#!/bin/bash
# The folder cannot be named nemo_run: NeMo Run replaces that word in every path.
export HF_HUB_OFFLINE=1 HF_HUB_DISABLE_TELEMETRY=1 OTEL_SDK_DISABLED=true
trap '[ $? = 0 ] || find . -name "*.out" -exec tail {} +' EXIT
python experiment.py
cat result.*
