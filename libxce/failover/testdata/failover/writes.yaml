name: committed then cut, replay gives the first result once
covers: [L5.1, L5.2, L5.3]
masters: 2
steps:
  - call: start
  - a: ok term 2
  - result: ok
  - call: submit
  - a: commit_reset
  - b: ok term 3
  - b: ok term 3
  - result: ok
expect:
  endpoints: [a, b]
  sleeps_ms: [[0, 0]]
  resent: [false, true]
  applied: 1
  generation: 2
---
name: replay window gone gives outcome unknown
covers: [L5.2, L5.3]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: commit_reset
  - b: ok
  - b: unknown
  - a: ok
  - a: unknown
  - b: ok
  - b: unknown
  - result: unknown maybe
expect:
  endpoints: [a, b, a, b]
  resent: [false, true, true, true]
  applied: 1
---
name: maybe-sent followed by refusals ends as maybe-sent
covers: [L3.3, L5.3]
masters: 2
max_retries: 1
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: reset
  - b: nomaster
  - a: nomaster
  - b: nomaster
  - result: not_ready maybe
expect:
  endpoints: [a, b, a, b]
  applied: 0
---
name: a write that nobody took was not applied
covers: [L3.3, L5.3]
masters: 2
max_retries: 0
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: standby
  - b: nomaster
  - result: not_ready
expect:
  resent: [false]
  applied: 0
---
name: a write of a forgotten client that was sent once gets a new start index
covers: [L5.2]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: unknown
  - a: ok
  - a: ok
  - result: ok
expect:
  endpoints: [a, a]
  sleeps_ms: [[0, 0]]
  applied: 1
---
name: a lower term is not believed
covers: [L2.4, L2.5]
masters: 2
steps:
  - call: start
  - a: ok term 7
  - result: ok
  - call: submit
  - a: reset
  - b: ok term 6
  - a: ok term 7
  - a: ok term 7
  - result: ok
expect:
  endpoints: [a, b, a]
  sleeps_ms: [[0, 0], [0, 10]]
  resent: [false, true]
  applied: 1
---
name: the term of a node that does not serve counts for nothing
covers: [L2.4]
masters: 2
steps:
  - call: start
  - a: nomaster term 99
  - b: ok term 3
  - result: ok
expect:
  endpoints: [a, b]
