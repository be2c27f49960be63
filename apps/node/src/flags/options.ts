/** The options that several commands share: the location of the data, and the format of the rows. */
import type { Compression } from "@khonsu/files";
import { type Command, InvalidArgumentError, Option } from "commander";
import { delimiterOption, type TextFlags, withText } from "./text-flags.ts";

export { wholeNumber } from "./whole-number.ts";

/** The options that specify where the data is and how to connect. */
export interface ConnectionFlags {
  readonly address: readonly string[];
  readonly token?: string;
  readonly tokenFile?: string;
  readonly ca?: string;
  readonly certificate?: string;
  readonly key?: string;
  readonly tls?: true;
  readonly dir?: string;
  /** The request timeout, in seconds. */
  readonly timeout?: number | undefined;
}

/** Node 1 listens here by default: the port is 50051 plus the number of the node. */
export const DEFAULT_ADDRESS = "127.0.0.1:50052";
/**
 * The value of `--address` if the user gave none. The command then looks for nodes that run on this machine.
 */
export const DEFAULT_ADDRESSES: readonly string[] = [DEFAULT_ADDRESS];

/** Adds the options that choose the nodes of a cluster or the store in a directory. */
export function withConnection(command: Command): Command {
  return withNodes(command).addOption(
    new Option(
      "--dir <path>",
      "use the embedded store in this directory, or read the folder of a stopped node",
    ).env("KHONSU_DIR"),
  );
}

/** Adds the options that choose nodes, the credentials for them, and the timeout. */
export function withNodes(command: Command): Command {
  return withAccess(command).addOption(
    new Option(
      "--timeout <seconds>",
      "request timeout in seconds (default: 10, and 2 if no node can be reached)",
    )
      .env("KHONSU_TIMEOUT")
      .argParser(seconds),
  );
}

/** Adds the same options as `withNodes` except `--timeout`, for commands that use it for something else. */
export function withAccess(command: Command): Command {
  return command
    .addOption(
      new Option("--address <host:port...>", "addresses of nodes; the first that responds is used")
        .env("KHONSU_ADDRESS")
        .argParser(addresses)
        .default(DEFAULT_ADDRESSES, `the nodes that khonsu start runs here, or else ${DEFAULT_ADDRESS}`),
    )
    .addOption(
      new Option(
        "--token <token>",
        "bearer token; prefer the environment, since other users can see arguments",
      ).env("KHONSU_TOKEN"),
    )
    .addOption(new Option("--token-file <file>", "file with the bearer token").env("KHONSU_TOKEN_FILE"))
    .addOption(new Option("--tls", "use TLS; implied by --ca and --certificate").env("KHONSU_TLS"))
    .addOption(new Option("--ca <file>", "CA certificate (PEM) used to verify nodes").env("KHONSU_CA"))
    .addOption(
      new Option("--certificate <file>", "client certificate (PEM) for mutual TLS; needs --key").env(
        "KHONSU_CERTIFICATE",
      ),
    )
    .addOption(new Option("--key <file>", "private key (PEM) of --certificate").env("KHONSU_KEY"));
}

export interface InputFlags extends TextFlags {
  readonly inputFormat?: "arrow" | "csv" | "json" | "parquet";
  readonly schema?: string;
}

export function withInput(command: Command): Command {
  const described = command
    .addOption(
      new Option(
        "--input-format <format>",
        "format of the input (default: detected from its content or name)",
      ).choices(["arrow", "csv", "json", "parquet"]),
    )
    .option(
      "--schema <schema>",
      'column types, such as "id: int64, at: timestamp[us, UTC]" (default: those of the file, or inferred)',
    );
  return withText(described);
}

export interface OutputFlags {
  readonly format?: "arrow" | "csv" | "json" | "parquet" | "table";
  readonly output: string;
  readonly delimiter?: string;
  readonly escapeFormulas?: boolean;
  readonly compression?: Compression;
}

export function withOutput(command: Command): Command {
  return command
    .addOption(
      new Option(
        "--format <format>",
        "output format (default: by the file name; a table on a terminal; otherwise CSV)",
      ).choices(["arrow", "csv", "json", "parquet", "table"]),
    )
    .option("-o, --output <file>", "output file; - is standard output", "-")
    .addOption(delimiterOption("a comma, a tab in .tsv"))
    .addOption(formulasOption())
    .addOption(compressionOption());
}

/** The option of every command that writes CSV. */
export function formulasOption(): Option {
  return new Option(
    "--no-escape-formulas",
    "in CSV, put no apostrophe before text that a spreadsheet would run, such as =HYPERLINK(…)",
  );
}

export function compressionOption(): Option {
  return new Option(
    "--compression <codec>",
    "Parquet: snappy (default), zstd, gzip, lz4, none; Arrow: lz4, zstd; CSV and JSON lines: gzip, zstd, also chosen by .gz or .zst in the file name",
  ).choices(["none", "gzip", "lz4", "snappy", "zstd"]);
}

export interface SelectionFlags {
  readonly prefix?: string;
  readonly from?: string;
  readonly to?: string;
}

/** Adds the options that select keys. */
export function withSelection(command: Command): Command {
  return command
    .addOption(new Option("--prefix <text>", "select keys with this prefix").conflicts(["from", "to"]))
    .option("--from <key>", "select keys from this one, inclusive")
    .option("--to <key>", "select keys up to this one, exclusive");
}

/** Combines several addresses, given with repeated options or separated by commas. */
function addresses(text: string, before: readonly string[] | undefined): readonly string[] {
  const given = text.split(",").map((address) => address.trim().replace(/^http:\/\/([^/]+)\/?$/i, "$1"));
  // The option takes several values, so it also takes an argument that follows it.
  const hint = before === undefined || before === DEFAULT_ADDRESSES ? "" : " Put arguments before --address.";
  for (const address of given) {
    if (!/^(\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):\d{1,5}$/.test(address))
      throw new InvalidArgumentError(`Expected "host:port", such as ${DEFAULT_ADDRESS}.${hint}`);
  }
  return before === undefined || before === DEFAULT_ADDRESSES ? given : [...before, ...given];
}

function seconds(text: string): number {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  if (!(value > 0 && value <= 86_400))
    throw new InvalidArgumentError("Expected a number of seconds above 0, at most 86400.");
  return value;
}

export interface CascadeFlags {
  readonly cascade?: boolean | undefined;
}

export function withCascade(command: Command): Command {
  return command.option("--cascade", "allow deleting or detaching the rows that refer to the replaced rows");
}
