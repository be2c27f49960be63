/** CL-14: tells the requests of clients, who may use the reserved connections, from those of visitors. */
import { type NodeRequest, type Rank, socketAuthorizationOf } from "@khonsu/transport-connect/internal";
import { type HttpAccess, unauthenticated } from "../http/http-access.ts";
import { APP_PATH } from "../http/http-routes.ts";

/** Peers and Flight clients authenticate themselves in a handshake, and health checks not at all. */
const UNDECIDED =
  /^\/(khonsu\.peer\.v1\.|grpc\.health\.v1\.|arrow\.flight\.protocol\.FlightService\/Handshake$)/;

export function rankOf(request: NodeRequest, access: HttpAccess): Rank {
  const { headers, url = "" } = request;
  // The socket of an app sends its token later, so it is a visitor's even on a node without tokens.
  if (url.startsWith(APP_PATH) && headers.upgrade?.toLowerCase() === "websocket") return "visitor";
  const authorization = headers.authorization ?? socketAuthorizationOf(headers);
  if (unauthenticated(request, access, { isPage: true, authorization }) === undefined) return "operator";
  return UNDECIDED.test(url) ? "undecided" : "visitor";
}
