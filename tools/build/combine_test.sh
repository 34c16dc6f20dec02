#!/bin/bash
exec python3 -B tools/build/combine_test.py
