"""Builds what the virtual machine needs: XCE's packages and the base image."""

import hashlib
import os
import re
import subprocess
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
GUEST = ROOT / "e2e/platform/host/guest"
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "xce"
RELEASE_0_7 = "541ed750"
DEBIAN_SUITES = {11: "bullseye", 12: "bookworm", 13: "trixie"}
NATIVE_DEBIAN = 12  # the others need the portable packages


def _scratch_in_cache() -> "tempfile.TemporaryDirectory[str]":
    CACHE.mkdir(parents=True, exist_ok=True)
    return tempfile.TemporaryDirectory(dir=CACHE)


def build_packages(source: Path, out: Path, portable: bool = False, image: bool = False) -> Path:
    """Builds the packages of a source tree, uncompressed because emulated xz is slow."""
    environment = {**os.environ, "DPKG_DEB_COMPRESSOR_TYPE": "none"}
    command = [str(source / "dev"), "package", "--out", str(out)]
    if portable:
        command.append("--portable")
    if image:
        command.append("--image")
    subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True)
    return out


def packages_of_0_7() -> Path:
    """Returns the packages of release 0.7, built once from this repository's history."""
    cached = CACHE / "packages-0.7"
    if not cached.exists():
        print("building the packages of release 0.7", flush=True)
        with _scratch_in_cache() as scratch:
            source = Path(scratch) / "source"
            subprocess.run(["git", "clone", "-q", "--no-checkout", ROOT, source], check=True)
            subprocess.run(["git", "checkout", "-q", RELEASE_0_7], cwd=source, check=True)
            try:
                build_packages(source, Path(scratch) / "packages").rename(cached)
            finally:
                subprocess.run(["bazel", "clean", "--expunge"], cwd=source, check=False)
    return cached


def dependencies(packages: Path) -> set[str]:
    """Returns the names of the Debian packages that XCE's packages depend on."""
    names: set[str] = set()
    for package in packages.glob("*.deb"):
        depends = subprocess.check_output(["dpkg-deb", "--field", package, "Depends"], text=True)
        names.update(re.findall(r"(?:^|, )([a-z0-9][a-z0-9+.-]*)", depends))
    return {name for name in names if not name.startswith(("xce", "libxce"))}


def base_image(debian: int, extra_packages: set[str]) -> Path:
    """Returns the directory of an image of this Debian release that has these packages.

    The image is cached until its recipe changes or it lacks a package.
    """
    recipe = hashlib.sha256()
    for script in sorted(GUEST.glob("*.sh")):
        recipe.update(script.read_bytes())
    prefix = f"host-image-{debian}-{recipe.hexdigest()[:12]}"
    for cached in sorted(CACHE.glob(f"{prefix}.*")):
        if extra_packages <= set((cached / "packages").read_text().split()):
            return cached
    extra = ",".join(sorted(extra_packages))
    cached = CACHE / f"{prefix}.{hashlib.sha256(extra.encode()).hexdigest()[:6]}"
    print(f"building the base image in {cached}", flush=True)
    with _scratch_in_cache() as scratch:
        image = Path(scratch) / "image"
        image.mkdir()
        sudo = [] if os.geteuid() == 0 else ["sudo"]
        script = str(GUEST / "build_image.sh")
        subprocess.run([*sudo, script, str(image), DEBIAN_SUITES[debian], extra], check=True)
        image.rename(cached)
    return cached
