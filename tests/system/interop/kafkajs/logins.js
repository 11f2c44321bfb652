// Runs kafkajs 2.2.4 authentication attempts; see ../attempts.sh.
//   node logins.js AUTHORITY <ATTEMPTS
process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'
const { existsSync, readFileSync } = require('fs')
const { setTimeout: pause } = require('timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const token = async (user, address) => {
  const answer = await fetch(address, { method: 'POST', body: new URLSearchParams({ grant_type: 'client_credentials', client_id: user }) })
  return { value: (await answer.json()).access_token }
}

const write = async (name, bootstrap, mechanism, user, secret, file) => {
  const producer = new Kafka({
    clientId: name,
    brokers: [bootstrap],
    ssl: { ca: [readFileSync(process.argv[2])] },
    sasl: mechanism === 'OAUTHBEARER' ? { mechanism, oauthBearerProvider: () => token(user, secret) } : { mechanism, username: user, password: secret },
    connectionTimeout: 60000,
    authenticationTimeout: 60000,
    reauthenticationThreshold: 500,
    logLevel: logLevel.NOTHING
  }).producer()
  try {
    await producer.connect()
    do {
      await producer.send({ topic: 'logins', messages: [{ value: 'hello' }] })
      await pause(100)
    } while (file && existsSync(file))
    return 'written'
  } catch (error) {
    return `${error.name}: ${error.message}`
  } finally {
    await producer.disconnect()
  }
}

for (const line of readFileSync(0, 'utf8').trim().split('\n')) {
  const [name, ...rest] = line.split(' ')
  write(name, ...rest).then(outcome => console.log(`${name}: ${outcome}`))
}
