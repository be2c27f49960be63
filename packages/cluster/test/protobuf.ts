/** Reads encoded messages with protobuf's own runtime, which knows nothing of the generated codecs. */
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import {
  createFileRegistry,
  type DescMessage,
  fromBinary,
  type JsonValue,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";

const buf = createRequire(import.meta.url).resolve("@bufbuild/buf/bin/buf");
const cwd = fileURLToPath(new URL("../../..", import.meta.url));
const descriptors = execFileSync(process.execPath, [buf, "build", "--exclude-source-info", "-o", "-"], {
  cwd,
});
const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, descriptors));

/** @param type the name of a message within `khonsu` */
export function schemaOf(type: string): DescMessage {
  return registry.getMessage(`khonsu.${type}`)!;
}

/** The message, read without unknown fields and written again. */
export function rewritten(type: string, bytes: Uint8Array): Uint8Array {
  const schema = schemaOf(type);
  return toBinary(schema, fromBinary(schema, bytes, { readUnknownFields: false }));
}

export function jsonOf(type: string, bytes: Uint8Array): JsonValue {
  const schema = schemaOf(type);
  return toJson(schema, fromBinary(schema, bytes));
}
