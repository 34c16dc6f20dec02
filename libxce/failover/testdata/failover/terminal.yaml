name: auth is told at once
covers: [L4.5]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: auth
  - result: auth
  - call: list
  - a: ok
  - result: ok
expect:
  endpoints: [a]
  sleeps_ms: []
  resent: [false]
  applied: 0
  stats: {retries: 0, failures: 1, exhaustions: 0}
---
name: perm is told at once
covers: [L4.5]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: perm
  - result: perm
  - call: list
  - a: ok
  - result: ok
expect:
  endpoints: [a]
  sleeps_ms: []
  resent: [false]
  applied: 0
  stats: {retries: 0, failures: 1, exhaustions: 0}
---
name: invalid is told at once
covers: [L4.5]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: invalid
  - result: invalid
  - call: list
  - a: ok
  - result: ok
expect:
  endpoints: [a]
  sleeps_ms: []
  resent: [false]
  applied: 0
  stats: {retries: 0, failures: 1, exhaustions: 0}
---
name: noent is told at once
covers: [L4.5]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: noent
  - result: noent
  - call: list
  - a: ok
  - result: ok
expect:
  endpoints: [a]
  sleeps_ms: []
  resent: [false]
  applied: 0
  stats: {retries: 0, failures: 1, exhaustions: 0}
---
name: stale is told at once
covers: [L4.5, L5.3]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: stale
  - result: stale
  - call: list
  - a: ok
  - result: ok
expect:
  endpoints: [a]
  sleeps_ms: []
  resent: [false]
  applied: 0
  stats: {retries: 0, failures: 1, exhaustions: 0}
---
name: dup is told at once
covers: [L4.5, L5.3]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: dup
  - result: dup
  - call: list
  - a: ok
  - result: ok
expect:
  endpoints: [a]
  sleeps_ms: []
  resent: [false]
  applied: 0
  stats: {retries: 0, failures: 1, exhaustions: 0}
---
name: busy is told at once
covers: [L4.5, L5.3]
masters: 2
steps:
  - call: start
  - a: ok
  - result: ok
  - call: submit
  - a: busy
  - result: busy
  - call: list
  - a: ok
  - result: ok
expect:
  endpoints: [a]
  sleeps_ms: []
  resent: [false]
  applied: 0
  stats: {retries: 0, failures: 1, exhaustions: 0}
---
name: not authenticated at hello
covers: [L4.5]
masters: 2
steps:
  - call: start
  - a: auth
  - result: auth
expect:
  endpoints: [a]
