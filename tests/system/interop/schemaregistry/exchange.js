// exchange.js BOOTSTRAP_SERVER REGISTRY_URL: reads the records of SerdeTests with Confluent's JavaScript serializers, and writes one in each format.
const assert = require('node:assert/strict');
const { create } = require('@bufbuild/protobuf');
const confluent = require('@confluentinc/schemaregistry');
const { MoneySchema } = require('@confluentinc/schemaregistry/dist/google/type/money_pb');
const { Kafka, logLevel } = require('kafkajs');

async function main(server, url) {
  const registry = new confluent.SchemaRegistryClient({ baseURLs: [url] });
  const kafka = new Kafka({ brokers: [server], logLevel: logLevel.NOTHING });
  const [consumer, producer] = [kafka.consumer({ groupId: 'js' }), kafka.producer()];
  await Promise.all([consumer.connect(), producer.connect()]);
  await consumer.subscribe({ topics: ['avro', 'json', 'protobuf'], fromBeginning: true });
  const values = new Map();
  await new Promise((resolve) => consumer.run({ eachMessage: async ({ topic, message }) => values.set(topic, message.value).size === 3 && resolve() }));

  for (const format of ['Avro', 'Json', 'Protobuf']) {
    const topic = format.toLowerCase();
    const read = await new confluent[`${format}Deserializer`](registry, confluent.SerdeType.VALUE, {}).deserialize(topic, values.get(topic));
    assert.equal(read.item ?? read.Item ?? read.labels[0].key, 'tea');

    const serializer = new confluent[`${format}Serializer`](registry, confluent.SerdeType.VALUE, { autoRegisterSchemas: true });
    serializer.registry?.add(MoneySchema);
    const message = format === 'Protobuf' ? create(MoneySchema, { currencyCode: 'EUR' }) : { item: 'milk' };
    await producer.send({ topic: `js-${topic}`, messages: [{ value: await serializer.serialize(`js-${topic}`, message) }] });
  }
  process.exit(0);
}

main(...process.argv.slice(2));
