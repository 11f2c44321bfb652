// kafkajs writes and reads records as lines of JSON, for tests/system/RaftLog.Exchange.
//   exchange.js write BOOTSTRAP TOPIC CODEC < LINES
//   exchange.js read BOOTSTRAP TOPIC COUNT > LINES
process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'
const { readFileSync } = require('fs')
const { Kafka, CompressionTypes, logLevel } = require('kafkajs')
const login = require('./login')

const [verb, bootstrap, topic, last] = process.argv.slice(2)
const kafka = new Kafka({ brokers: [bootstrap], ...login, logLevel: logLevel.NOTHING })
const decode = (text) => (text === null ? null : Buffer.from(text, 'base64'))
const encode = (data) => (data === null ? null : Buffer.from(data).toString('base64'))

// kafkajs has one entry per header name; a repeated name maps to a list of values.
function group(headers) {
  const grouped = {}
  for (const [name, value] of headers) (grouped[name] ??= []).push(decode(value))
  return Object.fromEntries(Object.entries(grouped).map(([name, values]) => [name, values.length === 1 ? values[0] : values]))
}

async function write() {
  const producer = kafka.producer()
  await producer.connect()
  const messages = readFileSync(0, 'utf8').trim().split('\n').map(JSON.parse)
    .map(({ key, value, timestamp, headers }) => ({ key: decode(key), value: decode(value), timestamp: `${timestamp}`, partition: 0, headers: group(headers) }))
  await producer.send({ topic, acks: -1, compression: CompressionTypes[last.toUpperCase()], messages })
  await producer.disconnect()
}

async function read() {
  const consumer = kafka.consumer({ groupId: topic })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  let left = Number(last)
  await new Promise((resolve, reject) => consumer.run({
    eachMessage: async ({ message }) => {
      const headers = Object.entries(message.headers ?? {}).flatMap(([name, values]) => [values].flat().map((value) => [name, encode(value)]))
      console.log(JSON.stringify({ key: encode(message.key), value: encode(message.value), timestamp: Number(message.timestamp), headers }))
      if (--left === 0) resolve()
    },
  }).catch(reject))
  await consumer.disconnect()
}

(verb === 'write' ? write() : read()).catch((error) => {
  console.error(error.stack)
  process.exit(1)
})
