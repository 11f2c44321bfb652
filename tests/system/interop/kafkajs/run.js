// Tests kafkajs 2.2.4 against a broker: producer, consumer groups (round-robin assignor) and admin client.
//   npm install && node run.js BOOTSTRAP [RECORDS]
process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'
const { Kafka, CompressionTypes, ConfigResourceTypes, logLevel } = require('kafkajs')
const login = require('./login')

const [bootstrap, countText] = process.argv.slice(2)
const records = Number(countText || 10000)
const run = Date.now()
let passed = 0
let failed = 0

async function check(name, action) {
  try {
    await action()
    passed++
    console.log(`ok   kafkajs: ${name}`)
  } catch (error) {
    failed++
    console.log(`FAIL kafkajs: ${name}\n     | ${error.stack}`)
  }
}

function expect(condition, what) {
  if (!condition) throw new Error(`expected ${what}`)
}

async function produces(kafka, admin, compression, name) {
  const topic = `kafkajs-${name}-${run}`
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
  const producer = kafka.producer()
  await producer.connect()
  const batch = 500
  for (let start = 0; start < records; start += batch) {
    const messages = []
    for (let i = start; i < Math.min(start + batch, records); i++) messages.push({ key: `${i % 97}`, value: `value-${i}`, headers: { n: `${i}` } })
    const [answer] = await producer.send({ topic, acks: -1, compression, messages })
    expect(answer.baseOffset === `${start}`, `base offset ${start}, got ${answer.baseOffset}`)
  }
  await producer.disconnect()
  const [offsets] = await admin.fetchTopicOffsets(topic)
  expect(offsets.low === '0' && offsets.high === `${records}`, `offsets 0 to ${records}, got ${JSON.stringify(offsets)}`)
}

async function producesIdempotently(kafka, admin) {
  const topic = `kafkajs-idempotent-${run}`
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  for (let i = 0; i < 50; i++) await producer.send({ topic, messages: [{ value: `v${i}` }] })
  await producer.disconnect()
  const [offsets] = await admin.fetchTopicOffsets(topic)
  expect(offsets.high === '50', `50 records, got ${offsets.high}`)
}

async function administers(admin) {
  const topic = `kafkajs-admin-${run}`
  expect(await admin.createTopics({ topics: [{ topic, numPartitions: 2, configEntries: [{ name: 'retention.ms', value: '60000' }] }] }), 'true')
  expect((await admin.createTopics({ topics: [{ topic }] })) === false, 'false for a topic that exists')
  await admin.createPartitions({ topicPartitions: [{ topic, count: 4 }] })
  const metadata = await admin.fetchTopicMetadata({ topics: [topic] })
  expect(metadata.topics[0].partitions.length === 4, '4 partitions')
  const resource = { type: ConfigResourceTypes.TOPIC, name: topic }
  const value = async () => {
    const described = await admin.describeConfigs({ resources: [resource], includeSynonyms: false })
    return described.resources[0].configEntries.find(e => e.configName === 'retention.ms').configValue
  }
  expect((await value()) === '60000', 'retention.ms 60000')
  await admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, configEntries: [{ name: 'retention.ms', value: '70000' }] }] })
  expect((await value()) === '70000', 'retention.ms 70000')
  expect((await admin.describeCluster()).brokers.length >= 1, 'a broker')
  expect((await admin.listTopics()).includes(topic), 'the topic in the list')
  await admin.deleteTopics({ topics: [topic] })
  expect(!(await admin.listTopics()).includes(topic), 'the topic gone')
}

async function until(what, holds, seconds = 30) {
  const end = Date.now() + seconds * 1000
  while (!(await holds())) {
    if (Date.now() > end) throw new Error(`in ${seconds} s: ${what}`)
    await new Promise(resolve => setTimeout(resolve, 50))
  }
}

async function member(kafka, groupId, topic) {
  const consumer = kafka.consumer({ groupId, sessionTimeout: 10000, heartbeatInterval: 500, rebalanceTimeout: 20000 })
  const state = { consumer, values: [], assigned: 0 }
  consumer.on(consumer.events.GROUP_JOIN, event => { state.assigned = (event.payload.memberAssignment[topic] || []).length })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => { state.values.push(message.value.toString()) } })
  return state
}

async function consumesInAGroup(kafka, admin) {
  const topic = `kafkajs-group-${run}`
  const groupId = `kafkajs-group-${run}`
  await admin.createTopics({ topics: [{ topic, numPartitions: 6 }] })
  const producer = kafka.producer()
  await producer.connect()
  const send = (prefix, count) => producer.send({
    topic,
    messages: Array.from({ length: count }, (_, i) => ({ partition: i % 6, value: `${prefix}${i}` })),
  })
  await send('a', 300)
  const one = await member(kafka, groupId, topic)
  await until('the first reads all', () => new Set(one.values).size === 300)
  const two = await member(kafka, groupId, topic)
  await until('they share', () => one.assigned === 3 && two.assigned === 3)
  await send('b', 300)
  await until('together they read the rest', () => new Set([...one.values, ...two.values]).size === 600)
  const described = (await admin.describeGroups([groupId])).groups[0]
  expect(described.state === 'Stable' && described.members.length === 2, `a stable group of two, got ${JSON.stringify(described.state)}`)
  expect((await admin.listGroups()).groups.some(group => group.groupId === groupId), 'the group in the list')
  await two.consumer.disconnect()
  await until('the first has all partitions', () => one.assigned === 6)
  await one.consumer.disconnect()
  const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] })
  const committed = partitions.reduce((sum, row) => sum + Number(row.offset), 0)
  expect(committed === 600, `600 committed, got ${committed}`)
  await admin.resetOffsets({ groupId, topic, earliest: true })
  await admin.deleteGroups([groupId])
  await producer.disconnect()
}

async function commitsAndAborts(kafka, admin) {
  const topic = `kafkajs-transactions-${run}`
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
  const producer = kafka.producer({ transactionalId: topic, maxInFlightRequests: 1, idempotent: true })
  await producer.connect()
  for (const [offset, end] of [['1', 'abort'], ['2', 'commit'], ['3', 'abort']]) {
    const transaction = await producer.transaction()
    await transaction.send({ topic, messages: [{ value: end }] })
    await transaction.sendOffsets({ consumerGroupId: topic, topics: [{ topic, partitions: [{ partition: 0, offset }] }] })
    await transaction[end]()
  }
  await producer.disconnect()
  const [{ partitions: [{ offset }] }] = await admin.fetchOffsets({ groupId: topic, topics: [topic] })
  expect(offset === '2', `the offset of the committed transaction, got ${offset}`)
}

async function main() {
  const kafka = new Kafka({ clientId: 'interop', brokers: [bootstrap], ...login, logLevel: logLevel.ERROR })
  const admin = kafka.admin()
  await admin.connect()
  await check(`produces ${records} records without compression`, () => produces(kafka, admin, CompressionTypes.None, 'none'))
  await check(`produces ${records} records with gzip`, () => produces(kafka, admin, CompressionTypes.GZIP, 'gzip'))
  await check('produces idempotently to an auto-created topic', () => producesIdempotently(kafka, admin))
  await check('creates, describes, alters, extends and deletes a topic', () => administers(admin))
  await check('two members share a group, commit, leave', () => consumesInAGroup(kafka, admin))
  await check('commits and aborts transactions with records and offsets', () => commitsAndAborts(kafka, admin))
  await admin.disconnect()
  console.log(`${passed} passed, ${failed} failed, 0 skipped`)
  process.exit(failed ? 1 : 0)
}

main().catch(error => {
  console.log(`FAIL kafkajs: ${error.stack}\n${passed} passed, ${failed + 1} failed, 0 skipped`)
  process.exit(1)
})
