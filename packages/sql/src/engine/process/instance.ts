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

/** Another major version may change results or the syntax tree, which no error would reveal. */
const TESTED_MAJOR = 2;
const TESTED_PACKAGE = "2.0.1-r.2";

/**
 * The package reports only the version of DuckDB, so its own age is told by the newest function that is used.
 * A peer range cannot do this check: each release of the package is a prerelease, which ranges do not match.
 * @throws EngineFault
 */
export function checkBindings(bindings: Pick<typeof duckdb, "library_version">): void {
  const refusal = (need: string): EngineFault =>
    new EngineFault({
      type: "Absent",
      message: `SQL needs ${need}: npm install @duckdb/node-bindings@${TESTED_PACKAGE}`,
    });
  const version = bindings.library_version();
  if (!version.startsWith(`v${TESTED_MAJOR}.`))
    throw refusal(`DuckDB ${TESTED_MAJOR}, and was not tested with the installed ${version}`);
  if (!("vector_get_string_data" in bindings))
    throw refusal(`${TESTED_PACKAGE} or newer of DuckDB's package`);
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
