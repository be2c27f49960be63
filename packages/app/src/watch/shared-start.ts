/**
 * AP-20: when a list grows, its last page keeps its rows and only loses its cursor. Such a reply travels as
 * the number of characters that it shares with the previous one, a space, and the rest.
 */

const SHARED_LENGTH_MIN = 16;

export function abbreviated(reply: string, previous: string): string {
  let length = 0;
  while (length < reply.length && reply[length] === previous[length]) length++;
  // Half of a surrogate pair cannot be encoded.
  if (/[\udc00-\udfff]/.test(reply.charAt(length))) length--;
  return length < SHARED_LENGTH_MIN ? reply : `${length} ${reply.slice(length)}`;
}

export function expanded(reply: string, previous = ""): string {
  if (reply.startsWith("{")) return reply;
  const space = reply.indexOf(" ");
  return previous.slice(0, Number(reply.slice(0, space))) + reply.slice(space + 1);
}
