/**
 * Builds a configuration from a file (JSON or YAML), the environment and flags, and validates it. An error
 * names each invalid value.
 */

import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { YAMLError } from "yaml";
import { readText } from "../../read-text.ts";
import { renameSettings } from "../migrations/start-config.ts";
import { problemsOfUsers } from "./app-settings.ts";
import { NodeError } from "./errors.ts";
import { fromFlags, settingsIn } from "./overrides.ts";
import { inPlainWords } from "./plain-words.ts";
import { configSchema, type NodeConfig, type NodeConfigInput } from "./schema.ts";
import { lineOfComment, parseSettings, settingsOf } from "./settings-text.ts";

export interface ConfigSources {
  /**
   * The path of a JSON or YAML file. Default: none, so that all settings come from the environment and flags.
   */
  readonly file?: string | undefined;
  /** The environment variables. Default: none. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** Settings as "path=value". Default: none. */
  readonly flags?: readonly string[];
}

/**
 * @returns the configuration with its defaults. Its paths are absolute; those in the file are relative to its
 *   directory.
 * @throws NodeError `KHONSU_CONFIG_INVALID`
 */
export async function loadConfig({ file, environment = {}, flags = [] }: ConfigSources): Promise<NodeConfig> {
  const base = file === undefined ? process.cwd() : dirname(resolve(file));
  const given = file === undefined ? {} : await read(file);
  const overrides = [...settingsIn(environment), ...flags].map(withModuleFromHere);
  return checkConfig(fromFlags(given, overrides), base, file);
}

/**
 * A module that a flag or a variable names is looked for in the current directory first. Other paths start at
 * the file's directory wherever they are given, since a node would not find its data otherwise.
 */
function withModuleFromHere(setting: string): string {
  const [, name, path] = /^(app\.module|plugin)=(.+)$/s.exec(setting) ?? [];
  return path !== undefined && existsSync(path) ? `${name}=${resolve(path)}` : setting;
}

/**
 * Validates a configuration that a program passes. Paths are relative to the current directory.
 * @throws NodeError `KHONSU_CONFIG_INVALID`
 */
export function resolveConfig(input: NodeConfigInput): NodeConfig {
  return checkConfig(input, process.cwd(), undefined);
}

async function read(file: string): Promise<unknown> {
  const unreadable = (what: string, cause?: unknown) =>
    new NodeError("KHONSU_CONFIG_INVALID", `Cannot read ${what}`, cause);
  const text = await readText(file, (_, cause) => unreadable(`the configuration file ${file}`, cause));
  const malformed = (detail: string, cause?: unknown) =>
    unreadable(`${file}: it is neither JSON nor YAML${detail}`, cause);
  let comment: number | undefined;
  try {
    const document = parseSettings(text);
    comment = lineOfComment(text, document);
    renameSettings(document);
    if (comment === undefined) return settingsOf(document);
  } catch (cause) {
    if (/call stack/.test(String(cause))) throw unreadable(`${file}: it is nested too deeply`);
    const line = (cause as YAMLError).linePos?.[0].line;
    throw malformed(line ? ` (see line ${line})` : "", cause);
  }
  throw malformed(` (see line ${comment}): JSON has no comments, and those of YAML begin with #`);
}

function checkConfig(given: unknown, base: string, file: string | undefined): NodeConfig {
  const { data, error } = configSchema.safeParse(given);
  if (error !== undefined) {
    throw invalid(
      file,
      error.issues.flatMap((issue) => inPlainWords(issue, given)),
    );
  }
  const problems = [...contradictions(data), ...problemsOfUsers(data)];
  if (problems.length > 0) throw invalid(file, problems);
  return withAbsolutePaths(data, base);
}

function invalid(file: string | undefined, problems: readonly string[]): NodeError {
  const where = file === undefined ? "" : ` in ${file}`;
  return new NodeError(
    "KHONSU_CONFIG_INVALID",
    `Cannot use the configuration${where}:\n${problems.map((problem) => `  ${problem}`).join("\n")}`,
  );
}

function problemsOf({ endpoints, kind, passwordFile, tls, user }: NodeConfig["consensus"]): string[] {
  const problems: string[] = [];
  if (kind === "etcd" && endpoints === undefined)
    problems.push('consensus.endpoints: the members of etcd are needed, such as ["10.0.0.7:2379"]');
  if (kind !== "etcd" && endpoints !== undefined)
    problems.push("consensus.endpoints: only etcd has endpoints, and consensus.kind is not etcd");
  if ((user === undefined) !== (passwordFile === undefined))
    problems.push("consensus.user, consensus.passwordFile: one needs the other");
  if ((tls?.certificate === undefined) !== (tls?.key === undefined))
    problems.push("consensus.tls.certificate, consensus.tls.key: one needs the other");
  return problems;
}

/** Checks the settings that depend on each other. */
function contradictions({ consensus, bootstrap, join, node, timing, tls }: NodeConfig): string[] {
  const problems = problemsOf(consensus);
  if (tls?.clientCa !== undefined && tls.peerCa === undefined) {
    problems.push("tls.clientCa: without tls.peerCa anyone can act as a node");
  }
  if ((bootstrap === undefined) === (join === undefined)) {
    problems.push("bootstrap, join: exactly one of them must be set");
  }
  if (bootstrap !== undefined) {
    if (!bootstrap.some((member) => member.node === node))
      problems.push(`bootstrap: node ${node}, this one, is missing`);
    const twice = bootstrap.find(({ node, address }, index) =>
      bootstrap.slice(0, index).some((other) => other.node === node || other.address === address),
    );
    if (twice !== undefined) problems.push(`bootstrap: node ${twice.node} or its address is listed twice`);
  }
  if (timing.tickMs * timing.electionTicks < 40) {
    problems.push(
      "timing: electionTicks times tickMs is less than 40 ms, which normal delays on a busy machine exceed",
    );
  }
  return problems;
}

function withAbsolutePaths(config: NodeConfig, base: string): NodeConfig {
  const absolute = (path: string): string => resolve(base, path);
  const { app, consensus, tls, users } = config;
  return {
    ...config,
    data: absolute(config.data),
    consensus: {
      ...consensus,
      ...(consensus.passwordFile === undefined ? {} : { passwordFile: absolute(consensus.passwordFile) }),
      ...(consensus.tls === undefined
        ? {}
        : {
            tls: Object.fromEntries(
              Object.entries(consensus.tls).map(([name, path]) => [name, path && absolute(path)]),
            ),
          }),
    },
    ...(app === undefined ? {} : { app: { ...app, module: absolute(app.module) } }),
    ...(users?.keyFile === undefined ? {} : { users: { ...users, keyFile: absolute(users.keyFile) } }),
    ...(config.plugin === undefined ? {} : { plugin: absolute(config.plugin) }),
    ...(config.tokens === undefined ? {} : { tokens: absolute(config.tokens) }),
    ...(config.secretFile === undefined ? {} : { secretFile: absolute(config.secretFile) }),
    ...(tls === undefined
      ? {}
      : {
          tls: {
            certificate: absolute(tls.certificate),
            key: absolute(tls.key),
            ...(tls.peerCa === undefined ? {} : { peerCa: absolute(tls.peerCa) }),
            ...(tls.clientCa === undefined ? {} : { clientCa: absolute(tls.clientCa) }),
          },
        }),
  };
}
