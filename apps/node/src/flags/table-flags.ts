/** The options with which `khonsu put` and `khonsu import --table` declare a table. */
import { type Command, InvalidArgumentError } from "commander";
import { wholeNumber } from "./whole-number.ts";

interface IndexFlag {
  readonly name: string;
  readonly on: readonly string[];
}

export interface TableFlags {
  readonly primaryKey?: readonly string[];
  readonly index?: readonly IndexFlag[];
  readonly unique?: readonly IndexFlag[];
  readonly partitionBy?: readonly string[];
  readonly partitions?: number;
}

export function withDefinition(command: Command): Command {
  return command
    .option(
      "--primary-key <columns>",
      "declare the table with this key, such as id or order,position",
      columns,
    )
    .option("--index <columns>", "add an index, such as vendor,at or byVendor=vendor,at; repeatable", indexes)
    .option("--unique <columns>", "add a unique index, written like --index; repeatable", indexes)
    .option(
      "--partition-by <columns>",
      "spread the rows over the shards by these columns of the key",
      columns,
    )
    .option("--partitions <count>", "number of partitions, a power of two (default: 16)", wholeNumber(1, 256))
    .hook("preAction", (self) => {
      const { index = [], partitionBy, partitions, primaryKey, unique = [] } = self.opts<TableFlags>();
      if (partitionBy !== undefined && primaryKey === undefined)
        self.error("error: --partition-by needs --primary-key");
      if (partitions !== undefined && partitionBy === undefined)
        self.error("error: --partitions needs --partition-by");
      const names = [...index, ...unique].map(({ name }) => name);
      if (names.length > 0 && primaryKey === undefined)
        self.error("error: --index and --unique need --primary-key");
      const twice = names.find((name, i) => names.indexOf(name) < i);
      if (twice !== undefined) self.error(`error: two indexes have the name ${JSON.stringify(twice)}`);
    });
}

function columns(text: string): readonly string[] {
  const names = text.split(",").map((name) => name.trim());
  if (names.includes("")) throw new InvalidArgumentError("Expected names of columns, separated by commas.");
  return names;
}

function indexes(text: string, before: readonly IndexFlag[] = []): readonly IndexFlag[] {
  const [, name, rest = text] = /^([^=,]+)=(.*)$/s.exec(text) ?? [];
  const on = columns(rest);
  return [...before, { name: name ?? on.join("_"), on }];
}
