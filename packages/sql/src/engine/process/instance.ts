/** Opens a database of the engine in memory that has no access to anything outside its process. */
import duckdb, { type Connection, type Database } from "@duckdb/node-bindings";
import { MACROS } from "../../values/macros.ts";
import type { EngineSettings } from "../protocol.ts";
import { EngineFault } from "./fault.ts";

export interface Instance {
  readonly database: Database;
  readonly version: string;
  connect(): Promise<Connection>;
}

/** No files, no network, no extensions that are not built in. */
const CLOSED = {
  // By default the engine spills to the working directory when memory is short. This has to be the
  // first setting, since it cannot be changed after the next one.
  temp_directory: "",
  enable_external_access: "false",
  autoinstall_known_extensions: "false",
  autoload_known_extensions: "false",
  allow_community_extensions: "false",
  allow_persistent_secrets: "false",
};

/**
 * The package does not report its own version, so this looks for the newest function that is used.
 * @throws EngineFault
 */
export function checkBindings(bindings: object): void {
  if ("vector_get_string_data" in bindings) return;
  const message =
    "SQL needs 2.0.1-r.2 or newer of DuckDB's package: npm install @duckdb/node-bindings@latest";
  throw new EngineFault({ type: "Absent", message });
}

/** @param prepare changes settings before they are locked */
export async function openInstance(
  { memoryBytes, threads }: EngineSettings,
  prepare?: (connection: Connection) => Promise<void>,
): Promise<Instance> {
  checkBindings(duckdb);
  const config = duckdb.create_config();
  const settings = {
    ...CLOSED,
    memory_limit: `${Math.ceil(memoryBytes / 2 ** 20)}MiB`,
    threads: String(threads),
  };
  for (const [name, value] of Object.entries(settings)) duckdb.set_config(config, name, value);
  const database = await duckdb.open(":memory:", config);
  const first = await duckdb.connect(database);
  await duckdb.query(first, `SET GLOBAL TimeZone = 'UTC'; ${MACROS}`);
  await prepare?.(first);
  // After this no statement can change a setting.
  await duckdb.query(first, "SET lock_configuration = true");
  return { database, version: duckdb.library_version(), connect: () => duckdb.connect(database) };
}
