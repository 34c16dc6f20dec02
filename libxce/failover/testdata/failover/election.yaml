name: no master for 3 s then one
covers: [L3.1, L3.2, L4.1]
masters: 3
steps:
  - call: start
  - any: nomaster until 3000
  - any: ok
  - result: ok
expect:
  elapsed_ms: [2900, 9000]
  hooks: 1
  generation: 1
  stats: {exhaustions: 0, failures: 0}
---
name: no master until the budget is used up
covers: [L3.1, L3.3, L3.4]
masters: 2
max_retries: 2
initial_delay_ms: 20
steps:
  - call: start
  - a: nomaster
  - b: not_ready
  - a: nomaster
  - b: nomaster
  - a: not_ready
  - b: nomaster
  - result: not_ready
expect:
  endpoints: [a, b, a, b, a, b]
  sleeps_ms: [[0, 10], [0, 10], [0, 20], [0, 20], [0, 40]]
  hooks: 0
  generation: 0
  stats: {exhaustions: 1, reconnects: 0, failures: 1}
---
name: all masters down ends inside the budget
covers: [L2.1, L3.3, L5.3]
masters: 3
deadline_ms: 400
max_retries: 1000
initial_delay_ms: 20
steps:
  - call: start
  - any: refused until 100000
  - result: not_ready
expect:
  elapsed_ms: [0, 400]
  generation: 0
---
name: all masters down for the default budget
covers: [L3.3, L6.2]
masters: 3
engine_only: true
steps:
  - call: start
  - any: refused until 1000000
  - result: not_ready
expect:
  elapsed_ms: [1000, 120000]
---
name: the primary appears on the last pass
covers: [L3.2]
masters: 2
max_retries: 1
steps:
  - call: start
  - a: nomaster
  - b: nomaster
  - a: nomaster
  - b: ok
  - result: ok
  - call: submit
  - b: ok
  - result: ok
expect:
  endpoints: [a, b, a, b]
  applied: 1
---
name: backoff survives from call to call
covers: [L3.1, L6.3]
masters: 1
max_retries: 0
initial_delay_ms: 40
steps:
  - call: start
  - a: nomaster
  - result: not_ready
  - call: list
  - a: nomaster
  - result: not_ready
  - call: list
  - a: nomaster
  - result: not_ready
  - call: list
  - a: ok
  - a: ok
  - result: ok
expect:
  endpoints: [a, a, a, a]
  # 40 + 80 + 160 at most: each call waits for what the one before has left
  elapsed_ms: [0, 280]
  stats: {exhaustions: 3, retries: 3}
---
name: first master black-holed with a 5 s deadline still reaches the second
covers: [L2.1, L4.4]
masters: 2
deadline_ms: 5000
steps:
  - call: start
  - a: silent
  - b: ok
  - result: ok
  - call: submit
  - b: ok
  - result: ok
expect:
  endpoints: [a, b]
  elapsed_ms: [250, 1500]
  applied: 1
---
name: an idle connection that is lost costs the next call nothing
covers: [L1.2, L2.1]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - lost: a
  - call: submit
  - b: ok
  - b: ok
  - result: ok
expect:
  endpoints: [a, b]
  sleeps_ms: [[0, 0]]
  resent: [false]
  applied: 1
  hooks: 2
