#!/bin/bash
# A test is a command in a site (site.cc).
exec e2e/framework/site "$@"
