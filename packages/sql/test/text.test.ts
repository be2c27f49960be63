/** Statements are cut where the engine would cut them. */
import { expect, test } from "vitest";
import { splitStatements, withoutComments } from "../src/internal.ts";

test("a semicolon ends a statement, unless it stands in text, a name or a comment", () => {
  const text = `select ';' as "a;b"; -- not here;\n /* nor /* here; */ ; */ select $$;$$, e'\\';' ;; select 1`;
  expect(splitStatements(text)).toEqual({
    complete: [`select ';' as "a;b"`, `-- not here;\n /* nor /* here; */ ; */ select $$;$$, e'\\';'`],
    rest: "select 1",
  });
  expect(splitStatements("select 'open; ")).toEqual({ complete: [], rest: "select 'open;" });
  expect(splitStatements(" -- nothing")).toEqual({ complete: [], rest: "" });
});

test("comments end, and quoted text begins, where they do for the engine", () => {
  expect(withoutComments("-- a\r/* /* b */ commit */ select -- c\r\n1, $€$--$€$")).toBe("select 1, $€$--$€$");
  expect(splitStatements("select 1 -- a\r; select 2 /* open;")).toEqual({
    complete: ["select 1 -- a"],
    rest: "select 2 /* open;",
  });
});
