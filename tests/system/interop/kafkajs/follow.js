// kafkajs prints the committed records of a topic as Kafka's console consumer does, until it is killed; for
// tests/system/RaftLog.Exchange.
//   follow.js BOOTSTRAP TOPIC
const { Kafka, logLevel } = require('kafkajs')

async function follow(bootstrap, topic) {
  const consumer = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING }).consumer({ groupId: `${topic}-${process.pid}`, readUncommitted: false })
  consumer.on(consumer.events.CRASH, ({ payload }) => console.error(payload.error))
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => console.log(`Offset:${message.offset}\t${message.key}\t${message.value ?? 'NULL'}`) })
}

follow(...process.argv.slice(2))
