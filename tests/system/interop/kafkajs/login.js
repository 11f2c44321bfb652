// Client authentication settings. RAFTLOG_LOGIN names a directory with ca.crt, name and password; if it is unset,
// clients do not authenticate.
const { readFileSync } = require('fs')

const folder = process.env.RAFTLOG_LOGIN
const read = (name) => readFileSync(`${folder}/${name}`, 'utf8')

module.exports = folder ? { ssl: { ca: [read('ca.crt')] }, sasl: { mechanism: 'scram-sha-512', username: read('name'), password: read('password') } } : {}
