# What a broker in the image does unless variables say otherwise. A file of your own is mounted over this one.
node:
  dataDir: /var/lib/raftlog/data    # with this folder, a volume at that of Kafka's images is refused
cluster:
  listener: { address: 0.0.0.0 }    # open only when there are seeds
listeners:
  - { name: external, address: 0.0.0.0, port: 9092, advertised: "localhost:9092" }
