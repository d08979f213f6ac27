package scenario

import _ "embed" // the schema

// Schema is a JSON Schema (draft 7) for scenario files, with which an editor completes and checks
// the names of fields, faults, metrics and properties. It says nothing about other values. `make
// schema` generates it.
//
//go:embed scenario.schema.json
var Schema []byte

// SchemaFile is the usual name of a copy of Schema.
const SchemaFile = "scenario.schema.json"
