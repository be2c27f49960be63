/** File readers in Python, each in its own process. `PYTHON` names the interpreter; default: `python3`. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { type Subject, Unavailable } from "../compare.ts";

const SCRIPT = fileURLToPath(new URL("./python-reader.py", import.meta.url));

/** @param rows how many rows the file has */
export function pythonReader(
  reader: "duckdb" | "pyarrow",
  format: "csv" | "json" | "parquet",
  path: string,
  rows: number,
): Subject {
  return {
    name: `${reader}, one thread`,
    prepare: async () => {
      const python = process.env.PYTHON ?? "python3";
      const child = spawn(python, [SCRIPT, reader, format], { stdio: ["pipe", "pipe", "ignore"] });
      // An interpreter that does not start is detected by its missing first line, so these errors are
      // ignored.
      child.on("error", () => {});
      child.stdin.on("error", () => {});
      const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
      if ((await lines.next()).value !== "ready")
        throw new Unavailable(
          `${python} -m pip install duckdb pyarrow, or select another interpreter with PYTHON`,
        );
      return {
        run: async () => {
          child.stdin.write(`${path}\n`);
          const { value } = await lines.next();
          if (Number(value) !== rows) throw new Error(`${reader} found ${value} of ${rows} rows in ${path}`);
        },
        close: () => {
          child.stdin.end();
        },
      };
    },
  };
}
