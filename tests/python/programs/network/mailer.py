"""A shop queues mails in RabbitMQ, and a mailer sends them."""

import os
import pathlib
import time

import pika
import synchrodb as sdb

OUTAGES = (pika.exceptions.AMQPError,
           pika.adapters.utils.connection_workflow.AMQPConnectorException)
MAILS = [f"mail-{number}" for number in range(1, 21)]
SENT = pathlib.Path("sent.txt")


def open_channel():
    channel = pika.BlockingConnection(pika.ConnectionParameters("rabbit", heartbeat=10)).channel()
    channel.queue_declare("mails", durable=True)
    return channel


def shop():
    mails = list(MAILS)
    while mails:
        try:
            channel = open_channel()
            channel.confirm_delivery()
            while mails:
                channel.basic_publish("", "mails", mails[0], pika.BasicProperties(delivery_mode=2))
                mails.pop(0)
                channel.connection.sleep(0.3)
        except OUTAGES:
            time.sleep(1)


def send(channel, delivery, properties, mail):
    with SENT.open("ab") as sent:
        sent.write(mail + b"\n")
    channel.basic_ack(delivery.delivery_tag)


def mailer():
    while True:
        try:
            channel = open_channel()
            channel.basic_consume("mails", send)
            channel.start_consuming()
        except pika.exceptions.ConnectionClosedByBroker:
            break
        except OUTAGES:
            time.sleep(1)


def audit():
    sent = SENT.read_text().split() if SENT.exists() else []
    for mail in MAILS:
        assert mail in sent, f"{mail} was not sent"


DATA = os.path.abspath("rabbit-data")
# A loss of power can empty the files of quorum queues, and RabbitMQ then does not start. They are
# not used here.
RABBITMQ = ["env", f"HOME={DATA}", f"RABBITMQ_MNESIA_BASE={DATA}", f"RABBITMQ_LOG_BASE={DATA}",
            "RABBITMQ_LOGS=-", "RABBITMQ_NODENAME=rabbit@localhost", "sh", "-c",
            "rm -rf ~/*/quorum ~/*/coordination; exec /usr/lib/rabbitmq/bin/rabbitmq-server"]
app = sdb.App(machines=[sdb.Machine(RABBITMQ, name="rabbit", data=DATA)], processes=[shop],
              services=[mailer], check=audit)
