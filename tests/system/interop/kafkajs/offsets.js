// Prints the offsets of a topic's records up to LAST, read one batch at a time.
//   node offsets.js BOOTSTRAP TOPIC LAST
const { Kafka, logLevel } = require('kafkajs')

async function main([bootstrap, topic, last]) {
  const consumer = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING }).consumer({ groupId: topic, maxBytesPerPartition: 1 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => process.stdout.write(`${message.offset}\n`, () => message.offset === last && process.exit(0)),
  })
}

main(process.argv.slice(2))
