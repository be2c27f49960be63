// The messages between the clients and the nodes of the simulation. They travel over the same kind of network
// as the protocol under test, so requests and responses can be lost, duplicated and delayed.

import type { RegisterResponse } from "./register-machine.ts";

export type ClientRequest =
  | {
      readonly kind: "propose";
      readonly attempt: number;
      readonly client: number;
      readonly sequence: number;
      readonly command: Uint8Array;
    }
  | { readonly kind: "read"; readonly attempt: number; readonly key: string };

export type ClientReply =
  | { readonly kind: "responded"; readonly attempt: number; readonly response: RegisterResponse }
  | { readonly kind: "value"; readonly attempt: number; readonly value: string | null }
  | {
      readonly kind: "refused";
      readonly attempt: number;
      readonly code: string;
      readonly retryable: boolean;
      /** The node to try instead, if it is known. */
      readonly leader: number | undefined;
    };
