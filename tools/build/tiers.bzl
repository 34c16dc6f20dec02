"""The tiers of tests. A test's folder sets its tier, unless the test has the attribute `tier`.

  unit      may use the sandbox and loopback, as any user
  cluster   the same, for simulators and real daemons; inside the sandbox, the user is root
  system    may also use root, the Git history, and the programs that tools/setup.sh installs
  nightly   may also download, run for long, or need the release build
  platform  may also start virtual machines and emulators

Every tier but unit is a tag. `bazel test //...` runs the first two. A selected test that cannot run
must fail. tools/lint/tiers_check.py checks these rules.
"""

_SANDBOXED = ["unit", "cluster"]
_TIERS = _SANDBOXED + ["system", "nightly", "platform"]

# With their subfolders. All other folders hold unit tests.
_FOLDERS = {
    "apiserver/e2e": "cluster",
    "e2e/external": "nightly",
    "e2e/failover": "cluster",
    "e2e/features": "cluster",
    "e2e/platform": "platform",
    "e2e/releases": "system",
    "e2e/sim": "cluster",
    "e2e/system": "system",
    "python/testing": "cluster",
}

# Tags for a test that bounds a pause in real time. The others may share the machine.
ALONE = ["cpu:2", "exclusive"]

def tier_tags(tier = None):
    """The tags of a test in this package.

    The sandbox has one user and no network, so a test that needs more also has the tag `local`.
    """
    package = native.package_name() + "/"
    of_folder = [_FOLDERS[folder] for folder in _FOLDERS if package.startswith(folder + "/")]
    tier = tier or (of_folder[0] if of_folder else "unit")
    if tier not in _TIERS:
        fail("unknown tier '%s'; the tiers are %s" % (tier, ", ".join(_TIERS)))

    # Scenarios administer their clusters, so they are root of the sandbox whoever starts them.
    return {"unit": [], "cluster": [tier, "requires-fakeroot"]}.get(tier, [tier])

def xce_sh_test(name, tier = None, tags = [], **kwargs):
    """An sh_test in its tier."""
    native.sh_test(name = name, tags = tags + tier_tags(tier), **kwargs)

def cases(patterns, tier = None, tags = None, shard_count = None):
    """The GoogleTest cases that match `patterns`. The tier and the tags default to their test's."""
    return struct(patterns = patterns, tier = tier, tags = tags, shard_count = shard_count)

def gtest_targets(name, tier = None, parts = {}, tags = [], args = [], shard_count = None, **kwargs):
    """The attributes of the targets that together run each case of a GoogleTest program once.

    `parts` maps a suffix to cases(), which run as NAME.SUFFIX. A case belongs to the first part that
    matches it. The first target returned is NAME, which runs the remaining cases.
    """
    targets, taken = [], []
    inherited = [tag for tag in tags if tag == "no-sanitizer"]
    for suffix, part in parts.items():
        targets.append(dict(
            kwargs,
            name = name + "." + suffix,
            args = args + ["--gtest_filter=%s-%s" % (":".join(part.patterns), ":".join(taken))],
            shard_count = part.shard_count,
            tags = (tags if part.tags == None else part.tags + inherited) + tier_tags(part.tier or tier),
        ))
        taken += part.patterns
    rest = ["--gtest_filter=-" + ":".join(taken)] if taken else []
    own = dict(kwargs, name = name, args = args + rest, shard_count = shard_count, tags = tags + tier_tags(tier))
    return [own] + targets
