// Idempotently produces each number on stdin (one per line) to partition 0, and prints it once acknowledged.
//   node kafkajs_producer.js BOOTSTRAP TOPIC      (NODE_PATH names the folder that has kafkajs)
process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'
const { Kafka, logLevel } = require('kafkajs')

const [bootstrap, topic] = process.argv.slice(2)
const kafka = new Kafka({
  clientId: 'chaos',
  brokers: bootstrap.split(','),
  logLevel: logLevel.NOTHING,
  connectionTimeout: 2000,
  requestTimeout: 10000,
  retry: { initialRetryTime: 50, maxRetryTime: 500, retries: 200 },
})

async function main() {
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, metadataMaxAge: 2000 })
  await producer.connect()
  let rest = ''
  for await (const piece of process.stdin) {
    // Lines that arrived while the previous request was in flight are sent in the next request.
    const lines = (rest + piece).split('\n')
    rest = lines.pop()
    if (lines.length === 0) continue
    await producer.send({ topic, acks: -1, messages: lines.map((value) => ({ partition: 0, value })) })
    process.stdout.write(lines.map((value) => `${value}\n`).join(''))
  }
  await producer.disconnect()
}

main().catch((error) => {
  console.error(error)
  process.exit(1)
})
