// Tests kafka-node 5.0 against a broker, with kcat as the current client; see ../legacy.sh.
//   npm install && node run.js BOOTSTRAP
const assert = require('node:assert/strict')
const { execFileSync } = require('node:child_process')
const { once } = require('node:events')
const { callbackify, promisify } = require('node:util')

// kafka-node calls the API of snappy 6, which needs a compiler to install.
const snappy = require('snappy')
snappy.compress = callbackify(snappy.compress)
snappy.uncompress = callbackify(snappy.uncompress)
const kafka = require('kafka-node')

const kafkaHost = process.argv[2]
const values = Array.from({ length: 500 }, (_, i) => `value-${i}`)
const call = (target, method, ...parameters) => promisify(target[method]).call(target, ...parameters)
const kcat = (line, input) => execFileSync('kcat', ['-b', kafkaHost, ...line.split(' ')], { input, encoding: 'utf8' })

async function writes(client, codec, attributes) {
  const topic = `from-node-${codec}`
  assert.deepEqual(await call(client, 'createTopics', [{ topic, partitions: 1, replicationFactor: 1 }]), [])
  await call(new kafka.Producer(client), 'send', [{ topic, messages: values, attributes }])
  assert.deepEqual(kcat(`-C -t ${topic} -e -q`).trim().split('\n'), values)
}

async function readsInAGroup(codec) {
  const topic = `to-node-${codec}`
  for (const first of [0, values.length]) {
    kcat(`-P -t ${topic} -z ${codec}`, values.join('\n'))
    const group = new kafka.ConsumerGroup({ kafkaHost, groupId: topic, fromOffset: 'earliest' }, topic)
    const received = []
    await new Promise((resolve, reject) =>
      group.on('error', reject).on('message', (message) => received.push(message) === values.length && setImmediate(resolve)),
    )
    await call(group, 'close', true)
    assert.deepEqual(
      received.map(({ offset, value }) => [offset, value]),
      values.map((value, i) => [first + i, value]),
    )
  }
}

async function administers(client) {
  const admin = new kafka.Admin(client)
  const topic = 'node-admin'
  const configEntries = [{ name: 'retention.ms', value: '60000' }]
  await call(admin, 'createTopics', [{ topic, partitions: 1, replicationFactor: 1, configEntries }])
  const resources = [{ resourceType: admin.RESOURCE_TYPES.topic, resourceName: topic, configNames: ['retention.ms'] }]
  const [described] = await call(admin, 'describeConfigs', { resources })
  assert.equal(described.configEntries[0].configValue, '60000')
  assert.ok('to-node-none' in (await call(admin, 'listGroups')))
  const latest = await call(new kafka.Offset(client), 'fetchLatestOffsets', ['from-node-none'])
  assert.equal(latest['from-node-none'][0], values.length)
}

async function main() {
  const client = new kafka.KafkaClient({ kafkaHost })
  await once(client, 'ready')
  const checks = [
    ...['none', 'gzip', 'snappy'].map((codec, attributes) => [`writes with ${codec}`, () => writes(client, codec, attributes)]),
    ...['none', 'gzip', 'snappy', 'lz4'].map((codec) => [`reads ${codec} in a group, and resumes`, () => readsInAGroup(codec)]),
    ['administers', () => administers(client)],
  ]
  let failed = 0
  for (const [name, action] of checks) {
    const timeout = new Promise((_, reject) => setTimeout(reject, 60000, new Error('timed out')))
    try {
      await Promise.race([action(), timeout])
      console.log(`ok   kafka-node ${name}`)
    } catch (error) {
      failed++
      console.log(`FAIL kafka-node ${name}\n     | ${error.stack ?? error}`)
    }
  }
  console.log(`${checks.length - failed} passed, ${failed} failed, 0 skipped`)
  process.exit(failed ? 1 : 0)
}

main()
