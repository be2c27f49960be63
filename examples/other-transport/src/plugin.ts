/** The module that the setting `plugin` names. */
import type { CreateTransport } from "@khonsu/node";
import { TcpTransport } from "./tcp-transport.ts";

export const transport: CreateTransport = (context) => new TcpTransport(context);
