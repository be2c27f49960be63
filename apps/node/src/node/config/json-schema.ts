/** Converts the schema of the configuration to JSON Schema. */
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { configSchema } from "./schema.ts";

export const SCHEMA_FILE = fileURLToPath(new URL("../../../khonsu.config.schema.json", import.meta.url));

export function jsonSchema(): string {
  const schema = z.toJSONSchema(configSchema, { io: "input" });
  return `${JSON.stringify(schema, undefined, 2)}\n`;
}
