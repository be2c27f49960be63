/** Gives a request's content type one spelling, so that each route can compare it as text. */
import type { NodeRequest } from "./connection-info.ts";

/** All routes read text as UTF-8 anyway. */
const NEEDLESS = /^(charset="?utf-?8"?)?$/i;

/**
 * The case of a media type does not matter, and spaces may surround each semicolon (RFC 9110, sections 8.3.1
 * and 5.6.6).
 */
export function normalizeContentType({ headers }: NodeRequest): void {
  const given = headers["content-type"];
  if (given === undefined) return;
  const [type, ...parameters] = given.split(";").map((part) => part.trim());
  headers["content-type"] = [type!.toLowerCase(), ...parameters.filter((each) => !NEEDLESS.test(each))].join(
    "; ",
  );
}
