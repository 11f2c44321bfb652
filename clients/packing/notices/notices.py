"""Prints THIRD-PARTY-NOTICES.txt: the bundled third-party code and its licences.

    notices.py RUNTIME ASSETS...

ASSETS is the project.assets.json of a restored program. RUNTIME is "any" for framework-dependent programs, or a runtime id such as
"linux-x64" for native programs, which include .NET. A library with an unknown licence is an error.
"""
import json
import re
import sys
from collections import defaultdict
from pathlib import Path
from xml.etree import ElementTree

HERE = Path(__file__).resolve().parent
CONSOLE = HERE / "../../../src/RaftLog.Server.AdminApi/Console/dist/licenses.txt"

# Licence and copyright of packages whose nuspec has only a licence file, or a licenseUrl that points to the upstream repository.
# HdrHistogram is in the public domain (CC0), and offered under BSD-2-Clause as well, which is taken here. K4os.Hash.xxHash has a
# repository and a licence file of its own, apart from those of the two LZ4 packages.
LINKED = {
    "Apache.Arrow": ("Apache-2.0", "Copyright 2016-2025 The Apache Software Foundation"),
    "HdrHistogram": ("BSD-2-Clause", "Copyright (c) Gil Tene, Michael Barker, Matt Warren, Lee Campbell"),
    "K4os.Compression.LZ4": ("MIT", "Copyright (c) 2017 Milosz Krajewski"),
    "K4os.Compression.LZ4.Streams": ("MIT", "Copyright (c) 2017 Milosz Krajewski"),
    "K4os.Hash.xxHash": ("MIT", "Copyright (c) 2017 Milosz Krajewski"),
    "Sylvan.Data.Csv": ("MIT", "Copyright (c) 2026 Mark Pflug"),
    "System.Security.Cryptography.ProtectedData": ("MIT", "Copyright (c) .NET Foundation and Contributors"),
}

# Packages that are ported from C and omit the original's licence.
PORTED = {
    "K4os.Compression.LZ4": ("LZ4", "BSD-2-Clause", "Copyright (c) Yann Collet"),
    "K4os.Hash.xxHash": ("xxHash", "BSD-2-Clause", "Copyright (c) Yann Collet"),
}


def shipped(assets, runtime):
    """Name and version of each package that has runtime assets."""
    for target in assets["targets"].values():
        for library, parts in target.items():
            files = [file for kind in ("runtime", "runtimeTargets", "native") for file in parts.get(kind, ())]
            if parts["type"] == "package" and any(not file.endswith("/_._") for file in files):
                yield library.split("/")
    for framework in assets["project"]["frameworks"].values():
        for pack in framework.get("downloadDependencies", ()):
            if pack["name"] in (f"Microsoft.NETCore.App.Runtime.NativeAOT.{runtime}", f"Microsoft.AspNetCore.App.Runtime.{runtime}"):
                yield pack["name"], pack["version"].strip("[]").split(",")[0]


def folder_of(assets, name, version):
    folders = (Path(root, name.lower(), version.lower()) for root in assets["packageFolders"])
    return next(folder for folder in folders if folder.is_dir())


def terms_of(name, folder):
    """The package's SPDX licence id and copyright."""
    nuspec = ElementTree.parse(folder / f"{name.lower()}.nuspec")
    licence = nuspec.findtext(".//{*}license[@type='expression']")
    if licence is None:
        return LINKED.get(name) or sys.exit(f"notices.py: {name} does not name its licence. Look it up, and add it to LINKED in {__file__}.")
    if not (HERE / f"{licence}.txt").exists():
        sys.exit(f"notices.py: {name} is under {licence}. If that may be shipped, put its text into {HERE / licence}.txt.")
    return licence, nuspec.findtext(".//{*}copyright") or f"Copyright (c) {nuspec.findtext('.//{*}authors')}"


def read(file):
    return file.read_text(encoding="utf-8-sig").strip()


def section(title, text):
    print(f"\n{'=' * 80}\n{title}\n{'=' * 80}\n\n{text}")


def main(runtime, *files):
    packages = {}
    for file in files:
        assets = json.loads(read(Path(file)))
        packages.update({(name, version): folder_of(assets, name, version) for name, version in shipped(assets, runtime)})

    licensed = defaultdict(lambda: defaultdict(list))  # by licence and copyright
    bringing = defaultdict(list)  # by the text of the bundled file, which many packages share
    for (name, version), folder in sorted(packages.items()):
        licence, holder = terms_of(name, folder)
        licensed[licence][holder].append(f"{name} {version}")
        if name in PORTED:
            original, licence, holder = PORTED[name]
            licensed[licence][holder].append(f"{original}, as a part of {name}")
        for file in sorted(folder.iterdir()):
            if re.match(r"licen[cs]e|copying|notice|third.?party", file.name, re.IGNORECASE) and file.is_file():
                bringing[read(file)].append(f"{name} {version}: {file.name}")

    print("RaftLog is under the Apache License 2.0. Its programs contain the following work of others.")
    for licence, holders in sorted(licensed.items()):
        lists = ["\n    ".join([holder, *names]) for holder, names in holders.items()]
        section(f"Under the licence {licence}", "\n\n".join([*lists, read(HERE / f"{licence}.txt")]))
    section("In the console", read(CONSOLE))
    for text, names in bringing.items():
        section("\n".join(names), text)


if __name__ == "__main__":
    sys.stdout.reconfigure(encoding="utf-8")
    main(*sys.argv[1:])
