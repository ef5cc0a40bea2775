#!/usr/bin/env python3
"""Describes the third-party code in a build of Praetor, from the metadata of its packages (README.md)."""

import argparse
import base64
import datetime
import email
import json
import os
import re
import sys
import tarfile
import time
import uuid
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote
from xml.etree import ElementTree

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[2]
RULE = "=" * 100
# The packages of .NET give the licences of the code that they took from others only as prose.
PROSE = "LicenseRef-dotnet-third-party-notices"

# Licence and remark for packages whose nuspec says too little. That of K4os has only a link, which leads to this.
K4OS = ("MIT", "Copyright (c) 2017 Milosz Krajewski")
AMENDED = {
    "K4os.Compression.LZ4": K4OS,
    "K4os.Compression.LZ4.Streams": K4OS,
    "K4os.Hash.xxHash": K4OS,
    "BouncyCastle.Cryptography": ("Apache-2.0 AND MIT", "Its Bzip2 library is under Apache-2.0."),
}


@dataclass
class Component:
    name: str
    licence: str
    copyright: str
    website: str
    version: str = ""
    sha512: str = ""
    # The texts of its licence and notice files.
    documents: list[str] = field(default_factory=list)

    @property
    def title(self) -> str:
        return f"{self.name} {self.version}".strip()


# The .proto files of api/Grpc have names and numbers of these schemas. No package brings them, so there is no metadata.
EXCERPT = "Praetor contains a shortened copy of the message definitions."
SCHEMAS = [
    Component("Envoy API", "Apache-2.0", f"Copyright The Envoy Project Authors. {EXCERPT}", "https://github.com/envoyproxy/envoy"),
    Component("xDS API", "Apache-2.0", EXCERPT, "https://github.com/cncf/xds"),
    Component("OpenTelemetry protocol", "Apache-2.0", f"Copyright 2019, OpenTelemetry Authors. {EXCERPT}",
              "https://github.com/open-telemetry/opentelemetry-proto"),
]


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8-sig").strip("\n")


def terms_of(components: list[Component]) -> list[str]:
    return sorted({"MIT", *(term for each in components for term in each.licence.split(" AND "))})


def read_package(folders: list[str], name: str, version: str) -> Component:
    candidates = [Path(folder, name.lower(), version.lower()) for folder in folders]
    folder = next(filter(Path.is_dir, candidates), None) or sys.exit(f"{name} {version} is not restored.")
    nuspec = ElementTree.parse(folder / f"{name.lower()}.nuspec")

    def says(element: str) -> str:
        return nuspec.findtext("{*}metadata/{*}" + element, "").strip()

    licence, remark = AMENDED.get(name, (says("license[@type='expression']"), ""))
    if not all((HERE / f"{term}.txt").is_file() for term in licence.split(" AND ")):
        sys.exit(f"{name} {version} has no known licence: {licence or 'its nuspec names none'}. See {HERE / 'README.md'}.")
    files = sorted(file for file in folder.iterdir() if file.is_file() and re.search("licen[sc]e|notice", file.name, re.IGNORECASE))
    if any(file.name == "THIRD-PARTY-NOTICES.TXT" for file in files):
        licence += f" AND {PROSE}"
    sha512 = base64.b64decode(read(folder / f"{name}.{version}.nupkg.sha512".lower())).hex()
    holder = "\n".join(filter(None, [says("copyright") or says("authors"), remark]))
    return Component(name, licence, holder, says("projectUrl"), version, sha512, [read(file) for file in files])


def read_components(assets_file: Path, runtime: str | None) -> list[Component]:
    """The packages with code that runs, then the packs of .NET itself if the build carries them, then the schemas."""
    assets = json.loads(read(assets_file))
    [(framework, settings)] = assets["project"]["frameworks"].items()
    packages = [
        key.split("/") for key, library in assets["targets"][f"{framework}/{runtime}" if runtime else framework].items()
        # _._ stands for an empty folder.
        if library["type"] == "package"
        and any(not file.endswith("/_._") for kind in ("runtime", "native", "runtimeTargets") for file in library.get(kind, {}))
    ]
    if runtime:
        packs = [
            [pack["name"], pack["version"].strip("[]").split(",")[0]] for pack in settings.get("downloadDependencies", [])
            if re.fullmatch(rf"Microsoft\.(NETCore|AspNetCore)\.App\.(Runtime|Runtime\.NativeAOT|Host)\.{runtime}", pack["name"])
        ]
        packages += packs or sys.exit(f"{assets_file} names no .NET runtime for {runtime}.")
    return [read_package(assets["packageFolders"], name, version) for name, version in packages] + SCHEMAS


def notices(components: list[Component]) -> str:
    sections = [("Praetor", read(TOP / "LICENSE") + "\n\nPraetor contains the following work of others. The licences follow that list.")]
    # Many packages of .NET have the same files.
    owners: dict[str, list[str]] = {}
    for each in components:
        sections.append((each.title, f"Licence: {each.licence}\n{each.copyright}\n{each.website}"))
        for document in each.documents:
            owners.setdefault(document, []).append(each.name)
    sections += [(f"The licence {term}", read(HERE / f"{term}.txt")) for term in terms_of(components) if term != PROSE]
    sections += [("A file of " + ",\n".join(names), document) for document, names in owners.items()]
    return "\n\n".join(f"{RULE}\n{title}\n\n{text}" for title, text in sections)


def bom_entry(component: Component) -> dict[str, Any]:
    entry = {
        "type": "library", "name": component.name, "licenses": [{"expression": component.licence}], "copyright": component.copyright,
        "externalReferences": [{"type": "website", "url": component.website}] if component.website else [],
    }
    if not component.version:
        return entry
    purl = f"pkg:nuget/{component.name}@{quote(component.version)}"
    return entry | {"version": component.version, "purl": purl, "hashes": [{"alg": "SHA-512", "content": component.sha512}]}


def debian_entries(image: Path) -> list[dict[str, Any]]:
    """The packages that the one layer of an OCI archive records. Debian states their licences as prose, which must be in the image."""
    with tarfile.open(image) as archive:
        with tarfile.open(fileobj=archive.extractfile(max(archive, key=lambda blob: blob.size))) as layer:
            files = {os.path.normpath(member.name): member for member in layer}
            records = [layer.extractfile(member) for path, member in files.items() if path.startswith("var/lib/dpkg/status.d/")]
            packages = [email.message_from_bytes(record.read()) for record in records if record]
    entries = []
    for package in packages:
        name, version = package["Package"], package["Version"]
        folder = files.get(f"usr/share/doc/{name}")
        path = f"usr/share/doc/{folder.linkname if folder and folder.issym() else name}/copyright"
        if path not in files:
            sys.exit(f"{image} lacks /{path}.")
        source = package.get("Source", name).split()[0]
        entries.append({
            "type": "library", "name": name, "version": version, "licenses": [{"license": {"name": f"See /{path} in the image"}}],
            "purl": f"pkg:deb/debian/{name}@{quote(version)}?arch={package['Architecture']}&distro=debian-12&upstream={source}",
        })
    return entries


def bom(components: list[Component], version: str, image: Path | None) -> str:
    """A CycloneDX document. Equal input gives equal bytes, if SOURCE_DATE_EPOCH is set."""
    made = datetime.datetime.fromtimestamp(int(os.environ.get("SOURCE_DATE_EPOCH", time.time())), datetime.timezone.utc)
    subject = {"type": "container" if image else "application", "name": "praetor", "version": version, "licenses": [{"expression": "MIT"}]}
    content = {
        "metadata": {"timestamp": made.isoformat(), "component": subject},
        "components": [bom_entry(each) for each in components] + (debian_entries(image) if image else []),
    }
    serial = uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(content))
    return json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.6", "serialNumber": serial.urn, "version": 1} | content, indent=2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("output", choices=["text", "licence", "bom"])
    parser.add_argument("assets", type=Path, help="project.assets.json of api")
    parser.add_argument("--runtime", help="such as linux-x64, for a build that carries .NET")
    parser.add_argument("--image", type=Path, help="an OCI archive, whose Debian packages join the bill of materials")
    arguments = parser.parse_args()
    components = read_components(arguments.assets, arguments.runtime)
    if arguments.output == "text":
        result = notices(components)
    elif arguments.output == "licence":
        result = " AND ".join(terms_of(components))
    else:
        result = bom(components, ElementTree.parse(TOP / "Directory.Build.props").findtext(".//Version", ""), arguments.image)
    sys.stdout.buffer.write(f"{result}\n".encode())


if __name__ == "__main__":
    main()
