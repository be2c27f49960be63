/** Parses the text of a configuration file. Every JSON text is also YAML, so one parser reads both. */

import { type Document, isCollection, parseDocument, visit } from "yaml";

const MARKER = /^\/[/*]/;
const LITERAL = /(?:-?\d[\d.]*|true|false|null)/.source;

/** A path such as `//server/share` begins with a marker too, and has none of these forms. */
const COMMENTED = [
  /^\/[/*]\s/,
  /^\/\*.*\*\/(?:\s|$)/,
  /^\/[/*].*(?:"|\s')/s,
  new RegExp(String.raw`^//.*\n\s*${LITERAL}$`, "s"),
  new RegExp(String.raw`^${LITERAL}\s+/[/*]`),
];

/** Syntax errors are listed in the document, not thrown. */
export function parseSettings(text: string): Document.Parsed {
  // The parser does not take CR for a line end. CRLF stays, so that offsets in `text` remain valid.
  return parseDocument(text.replace(/\r(?!\n)/g, "\n"));
}

/** @throws YAMLError the first syntax error */
export function settingsOf(document: Document.Parsed): unknown {
  // A warning, such as that of an unknown tag, may explain an unexpected value.
  for (const warning of document.warnings) process.emitWarning(warning);
  if (document.errors.length > 0) throw document.errors[0];
  return document.toJS();
}

/**
 * The line of the first `//` or `/*` comment, if there is one. Inside braces and brackets, the parser takes
 * it for a part of an unquoted name or value, often without an error.
 */
export function lineOfComment(text: string, document: Document.Parsed): number | undefined {
  const suspects = [document.contents?.range[0], document.errors[0]?.pos[0]];
  const offsets = suspects.filter((at): at is number => at !== undefined && MARKER.test(text.slice(at)));
  visit(document, {
    Scalar(_, { range, type }, path) {
      if (type !== "PLAIN" || !path.some((node) => isCollection(node) && node.flow)) return;
      const source = text.slice(range![0], range![1]);
      if (COMMENTED.some((form) => form.test(source))) offsets.push(text.indexOf("/", range![0]));
    },
  });
  return offsets.length === 0 ? undefined : text.slice(0, Math.min(...offsets)).split(/\r\n?|\n/).length;
}
