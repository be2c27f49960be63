/**
 * Options for the properties that a text file does not declare, such as its separator or the order of dates.
 * Without an option, most are detected from the file.
 */
import { type Command, InvalidArgumentError, Option } from "commander";
import { wholeNumber } from "./whole-number.ts";

export interface TextFlags {
  readonly delimiter?: string;
  readonly quoting?: "double" | "backslash" | "none";
  readonly sheet?: string;
  readonly headerLine?: number;
  readonly encoding?: string;
  readonly keepApostrophes?: true;
  readonly decimal?: "." | ",";
  readonly dates?: "dmy" | "mdy" | "ymd";
}

export function withText(command: Command): Command {
  return command
    .addOption(delimiterOption("detected"))
    .addOption(
      new Option(
        "--quoting <style>",
        "how CSV escapes a quotation mark in a quoted cell; none: cells are not quoted (default: detected)",
      ).choices(["double", "backslash", "none"]),
    )
    .option(
      "--sheet <name>",
      "sheet of an Excel workbook, by name or number (default: the only one with cells)",
    )
    .option(
      "--header-line <line>",
      "line of a CSV file or row of a sheet with the column names; 0: there is none (default: detected)",
      wholeNumber(0, 1_000_000),
    )
    .option(
      "--encoding <name>",
      "encoding of CSV and JSON, such as windows-1252 (default: by the byte-order mark, or else UTF-8)",
    )
    .option(
      "--keep-apostrophes",
      "keep the apostrophe of a CSV cell such as '=1+1, which an export has added",
    )
    .addOption(
      new Option("--decimal <mark>", "decimal mark of numbers in CSV (default: detected)").choices([
        ".",
        ",",
      ]),
    )
    .addOption(
      new Option(
        "--dates <order>",
        "order of day, month and year in dates such as 01/02/2024 and 1/2/24 (default: detected)",
      ).choices(["dmy", "mdy", "ymd"]),
    );
}

/** The options that the user has set. */
export function textFlags({
  delimiter,
  headerLine,
  encoding,
  keepApostrophes,
  decimal,
  dates,
  quoting,
  sheet,
}: TextFlags): TextFlags {
  const flags = { delimiter, headerLine, encoding, keepApostrophes, decimal, dates, quoting, sheet };
  return Object.fromEntries(Object.entries(flags).filter(([, value]) => value !== undefined));
}

export function delimiterOption(byDefault: string): Option {
  return new Option("--delimiter <character>", `separator of CSV cells (default: ${byDefault})`).argParser(
    (text) => {
      if (text === "\\t" || text === "tab") return "\t";
      if ([...text].length !== 1) throw new InvalidArgumentError("Expected one character, or tab.");
      return text;
    },
  );
}
