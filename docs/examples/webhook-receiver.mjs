// Receives the connector's webhooks. It needs `npm install standardwebhooks`.
// Usage: node webhook-receiver.mjs SECRET_FILE PORT

import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { Webhook } from "standardwebhooks";

const [secretFile, port] = process.argv.slice(2);
const webhook = new Webhook(readFileSync(secretFile, "utf8").trim());

const server = createServer(async (request, response) => {
  let body;
  try {
    body = await buffer(request);
    // Without this option, the library throws for a correctly signed message in XML.
    webhook.verify(body, request.headers, { jsonParse: false });
  } catch {
    response.writeHead(401).end();
    return;
  }
  // Store the message here, unless you have its id already. Once you have answered, it is not sent again.
  console.log(JSON.stringify({ id: request.headers["webhook-id"], body: body.toString() }));
  response.writeHead(204).end();
});
// Put your TLS proxy in front of it.
server.listen(Number(port), "127.0.0.1", () => console.log(`listening on port ${server.address().port}`));
