# The image's defaults. Override them with environment variables, or mount another file over this one.
node:
  dataDir: /var/lib/raftlog/data    # with this value, a volume at a Kafka image's data path is rejected
cluster:
  listener: { address: "::" }    # open only when there are seeds
listeners:
  - { name: external, address: "::", port: 9092, advertised: "localhost:9092" }
