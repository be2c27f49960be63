/** Converts the schema of the configuration to JSON Schema. */
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { EARLIER_NAMES, EARLIER_PUBLIC } from "../../deprecated.ts";
import { configSchema } from "./schema.ts";

export const SCHEMA_FILE = fileURLToPath(new URL("../../../khonsu.config.schema.json", import.meta.url));

type Schema = z.core.JSONSchema.JSONSchema;

/** The earlier names are included, so that editors accept existing files. */
export function jsonSchema(): string {
  const schema = z.toJSONSchema(configSchema, { io: "input" });
  const at = (names: readonly string[]) =>
    names.reduce<Schema>((group, name) => group.properties![name] as Schema, schema);
  for (const [path, earlier] of EARLIER_NAMES) {
    const names = earlier.split(".");
    const $ref = `#/properties/${path.replaceAll(".", "/properties/")}`;
    at(names.slice(0, -1)).properties![names.at(-1)!] = {
      $ref,
      deprecated: true,
      description: `Use ${path}.`,
    };
  }
  at(["pages"]).enum!.push(EARLIER_PUBLIC);
  return `${JSON.stringify(schema, undefined, 2)}\n`;
}
