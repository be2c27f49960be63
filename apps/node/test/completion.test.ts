/** Tests completion in the real shells, if they are installed. */
import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { khonsuEnvironment, testPath } from "./run-khonsu.ts";

const KHONSU = `"${process.execPath}" "${testPath("../bin/khonsu.mjs")}"`;

function runIn(shell: string, script: string) {
  return spawnSync(shell, ["-c", script], { encoding: "utf8", env: { ...khonsuEnvironment(), LC_ALL: "C" } });
}

test("bash completes subcommands, with or without the bash-completion package", () => {
  const { stdout, stderr } = runIn(
    "bash",
    `khonsu() { ${KHONSU} "$@"; }; eval "$(khonsu completion bash)"
     compopt() { :; } # Outside a completion there is none.
     COMP_WORDS=(khonsu members re); COMP_CWORD=2; __khonsu_complete; echo "\${COMPREPLY[@]}"`,
  );
  expect(stderr).toBe("");
  expect(stdout.trim().split(" ").toSorted()).toEqual(["remove", "replicas"]);
});

test.skipIf(runIn("fish", "true").error !== undefined)("fish completes the choices of an option", () => {
  const { stdout } = runIn(
    "fish",
    `function khonsu; ${KHONSU} $argv; end; khonsu completion fish | source; complete -C "khonsu get a --format "`,
  );
  expect(stdout.split("\n")).toEqual(expect.arrayContaining(["arrow", "csv", "json", "table"]));
});
