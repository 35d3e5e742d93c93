// An echo node as a module, with promises. Each answer takes a second of its clock.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

for await (const line of createInterface({ input: process.stdin })) {
  const { src, dest, body } = JSON.parse(line);
  const asked = Date.now();
  sleep(1000).then(() => {
    const type = Date.now() - asked >= 1000 ? `${body.type}_ok` : "early";
    const reply = { ...body, type, in_reply_to: body.msg_id };
    process.stdout.write(`${JSON.stringify({ src: dest, dest: src, body: reply })}\n`);
  });
}
