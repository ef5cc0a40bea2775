#!/usr/bin/env bash
# Validates the bills of materials with the schema and the validator of the CycloneDX project.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --silent --ignore-scripts --no-audit --no-fund --no-update-notifier --prefix . \
  @cyclonedx/cyclonedx-library@10.5.1 ajv@8 ajv-formats@3 ajv-formats-draft2019@1

for bom in "$PRAETOR_RELEASE"/*.cdx.json; do
  node --input-type=module - "$bom" <<'END'
import { readFileSync } from 'node:fs'
import { JsonStrictValidator } from '@cyclonedx/cyclonedx-library/Validation'

const text = readFileSync(process.argv[2], 'utf8')
const errors = await new JsonStrictValidator(JSON.parse(text).specVersion).validate(text)
if (errors) throw new Error(`${process.argv[2]}: ${JSON.stringify(errors, null, 2)}`)
END
  expected=(pkg:nuget/Google.Protobuf@)
  [[ $bom != *.oci.cdx.json ]] || expected+=(pkg:deb/debian/libssl3@)
  for purl in "${expected[@]}"; do
    grep -qF "\"$purl" "$bom" || { echo "FAILED  ${bom##*/} lacks $purl"; exit 1; }
  done
  echo "ok      ${bom##*/} is valid, with $(jq '.components | length' "$bom") components"
done
