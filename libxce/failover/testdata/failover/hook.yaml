name: the hook runs after each connect and before the request
covers: [L1.2]
masters: 2
steps:
  - call: start
  - a: ok
  - hook: ok
  - result: ok
  - call: list
  - a: reset
  - b: ok
  - hook: ok
  - b: ok
  - result: ok
expect:
  endpoints: [a, b]
  hooks: 2
  generation: 2
---
name: a failing hook is a failed attempt
covers: [L1.2]
masters: 2
steps:
  - call: start
  - a: ok
  - hook: fail
  - b: ok
  - hook: fail
  - a: ok
  - hook: ok
  - result: ok
expect:
  endpoints: [a, b, a]
  # each costs a share of the backoff, as a node without a primary does
  sleeps_ms: [[0, 5], [0, 10]]
  hooks: 3
  generation: 3
