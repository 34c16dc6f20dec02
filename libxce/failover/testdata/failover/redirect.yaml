name: one-hop redirect with no sleep
covers: [L2.2, L2.4, L4.2, L8.3]
masters: 3
steps:
  - call: start
  - a: redirect c
  - c: ok
  - result: ok
  - call: list
  - c: ok
  - result: ok
  - call: list
  - c: ok
  - result: ok
expect:
  endpoints: [a, c]
  sleeps_ms: [[0, 0]]
  hooks: 1
  generation: 1
  stats: {redirects: 1, rotations: 1, reconnects: 1, calls: 2, retries: 0, exhaustions: 0, failures: 0}
---
name: a redirect loop of two falls into backoff
covers: [L4.2, L8.4]
masters: 2
max_retries: 3
initial_delay_ms: 20
steps:
  - call: start
  - a: redirect b
  - b: redirect a
  - a: redirect b
  - b: redirect a
  - a: redirect b
  - b: redirect a
  - a: redirect b
  - b: redirect a
  - result: not_ready
expect:
  endpoints: [a, b, a, b, a, b, a, b]
  sleeps_ms: [[0, 0], [0, 20], [0, 0], [0, 40], [0, 0], [0, 80], [0, 0]]
  stats: {exhaustions: 1, retries: 4}
---
name: a redirect without an address rotates at once
covers: [L2.2, L8.4]
masters: 3
steps:
  - call: start
  - a: redirect
  - b: redirect
  - c: ok
  - result: ok
expect:
  endpoints: [a, b, c]
  sleeps_ms: [[0, 0], [0, 0]]
---
name: a redirect to a node that is not ready
covers: [L2.5, L4.1, L8.4]
masters: 3
steps:
  - call: start
  - a: redirect c
  - c: not_ready
  - b: redirect c
  - c: ok
  - result: ok
expect:
  endpoints: [a, c, b, c]
  # c: a share of the backoff; b: the pass is over, whole backoff
  sleeps_ms: [[0, 0], [0, 4], [0, 10]]
---
name: a redirect to a dead node goes on with the list
covers: [L2.1, L8.4]
masters: 3
steps:
  - call: start
  - a: redirect c
  - c: refused
  - b: ok
  - result: ok
  - call: submit
  - b: ok
  - result: ok
expect:
  endpoints: [a, c, b]
  sleeps_ms: [[0, 0], [0, 0]]
  applied: 1
---
name: demotion without closing sockets
covers: [L2.3, L2.5, L4.3]
masters: 3
steps:
  - call: start
  - a: ok term 3
  - result: ok
  - call: submit
  - a: standby term 4
  - b: redirect c
  - c: ok term 4
  - c: ok term 4
  - result: ok
expect:
  endpoints: [a, b, c]
  sleeps_ms: [[0, 0], [0, 0]]
  resent: [false, false]
  applied: 1
  hooks: 2
  generation: 2
---
name: a request that is redirected follows the hint
covers: [L2.2, L4.2, L8.3]
masters: 3
steps:
  - call: start
  - a: ok
  - result: ok
  - call: list
  - a: redirect c
  - c: ok
  - c: ok
  - result: ok
expect:
  endpoints: [a, c]
  sleeps_ms: [[0, 0]]
  generation: 2
