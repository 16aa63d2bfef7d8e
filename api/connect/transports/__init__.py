"""Carries messages in both directions: folders, webhooks and AMQP.

### How messages arrive

- **A file** is taken once it is well-formed and unchanged for `settle_s`, or is unchanged for `incomplete_s`. Hidden
  files, `.part` and `.tmp` are left alone. `status` names what stays in the folder: unfinished files, files that cannot
  be moved, links and subfolders.
- **A webhook** may be posted to any path, and is signed as Standard Webhooks specifies. It is answered with 202, or
  with 503 if it cannot be stored. A CloudEvent, structured or binary, has its message in `data` or `data_base64`. A
  batch gets 415.
- **A queue** is not consumed while the connector cannot write. If the connector fails or is killed, the broker delivers
  one unacknowledged message again. RabbitMQ's quorum queues discard a message after 20 deliveries, so give the queue a
  dead-letter exchange.
"""
