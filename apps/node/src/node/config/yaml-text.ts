/** Prepares the text of a configuration file for the YAML parser, which also reads JSON. */

/** Strings are matched too, so that the slashes in them begin no comment. */
const STRING_OR_COMMENT = /"(?:[^"\\\n]|\\.)*"|\/\/.*|\/\*[\s\S]*?\*\//g;
/** What remains of a JSON object without its strings, comments and words. */
const JSON_REST = /^\s*\{[\s\d{}[\],:.eE+-]*$/;

/**
 * The parser does not take CR for a line end, and reads a comment in JSON as a part of a name or a value.
 * Comments become spaces, so that errors have the right position. In YAML, slashes are ordinary text.
 */
export function toYamlText(text: string): string {
  const lines = text.replace(/\r\n?/g, "\n");
  const isJson = JSON_REST.test(lines.replace(STRING_OR_COMMENT, "").replace(/true|false|null/g, ""));
  if (!isJson) return lines;
  return lines.replace(STRING_OR_COMMENT, (found) => (found[0] === '"' ? found : found.replace(/./g, " ")));
}
