using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using CsCheck;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class MetadataRecordCodecTests
{
    private static readonly Guid Topic = new("11223344-5566-7788-99aa-bbccddeeff00");

    private static readonly MetadataRecord[] OneOfEach =
    [
        new FormatLevelRecord(1),
        new FeatureLevelRecord("metadata.version", 29, 3),
        new RegisterBrokerRecord(Controller.Broker(1, "zone-a") with { IsFenced = true, Peer = new("node1", 9093) }),
        new FenceBrokerRecord(new NodeId(1), true),
        new UnregisterBrokerRecord(new NodeId(4)),
        new CreateTopicRecord(
            "orders",
            Topic,
            true,
            [
                [Replica(1), Replica(2)],
                [Replica(2), Replica(3)],
                [Replica(3)],
            ]
        ),
        new AddPartitionsRecord(
            Topic,
            3,
            [
                [Replica(7)],
            ]
        ),
        new DeleteTopicRecord("orders", Topic),
        new ConfirmTopicDeletionsRecord(new NodeId(2), [Topic]),
        new SetTopicConfigsRecord(Topic, [new("retention.ms", "1"), new("segment.ms", null)]),
        new SetBrokerConfigsRecord(NodeId.None, [new("log.retention.ms", "1")]),
        new AllocateProducerIdsRecord(new NodeId(1), 1000),
        new RetainDeletedTopicRecord(
            new()
            {
                Id = Topic,
                Name = "orders",
                AwaitedBrokers = [1, 3],
            }
        ),
        new PartitionStatesRecord([new(new(Topic, 0), State(1, 4)), new(new(Topic, 2), State(2, 9))]),
        new SetTargetsRecord([new(new(Topic, 1), [Replica(2), Replica(1)]), new(new(Topic, 2), [Replica(3)])]),
        new ClearTargetsRecord([new(new(Topic, 1), true), new(new(Topic, 2), false)]),
        new MetadataVotersRecord([1, 2, 3]),
        new SurvivorsRecord([new(new(Topic, 1), new(Replica(2), new Term(9), new Offset(10), new Offset(12)))]),
        new SetScramCredentialRecord("alice", ScramMechanism.Sha512, Controller.Credential(ScramMechanism.Sha512)),
        new DeleteScramCredentialRecord("bob", ScramMechanism.Sha256),
        new AddAclRecord(
            new(
                "User:alice",
                AclResource.Topic,
                AclPattern.Prefixed,
                "orders.",
                "10.1.2.3",
                AclOperation.Read,
                AclPermission.Allow
            )
        ),
        new DeleteAclRecord(
            new(
                "User:*",
                AclResource.Cluster,
                AclPattern.Literal,
                "kafka-cluster",
                "*",
                AclOperation.All,
                AclPermission.Deny
            )
        ),
        new SetQuotasRecord(
            new(new("alice"), QuotaName.Default, null),
            [new(QuotaKeys.ProducerByteRate, 1024), new(QuotaKeys.RequestPercentage, null)]
        ),
        new ExtendLineageRecord(new(9, [-3, 4])),
        new SetGroupConfigsRecord(
            "mailers",
            [new("share.delivery.count.limit", "3"), new("share.isolation.level", null)]
        ),
        new BackupRecord(
            new("b")
            {
                RestoredFrom = "a",
                Revision = new(7, Topic),
                PreviousId = "c",
                StartedMs = 8,
                RestoredTopics = new BackupImage("b").RestoredTopics.Add(Topic, new("c/restore/plan", 3)),
                Sources = ["a", "c"],
                TopicOrigins = [(Topic, Guid.AllBitsSet)],
                TakenOver = ["a"],
                IsDetaching = true,
            }
        ),
        new BackupRevisionRecord(new(8, Topic)),
        new SetMirrorRecord(
            new("kafka", "cluster")
            {
                Topics = ["a*", "b"],
                ExcludedTopics = ["ab"],
                Groups = [],
                ReplicationFactor = 2,
                BytesPerSecondMax = 9,
                IsStopped = true,
            }
        ),
        new RemoveMirrorRecord("kafka"),
        new SetTopicMirrorRecord(Topic, new("kafka", Guid.AllBitsSet, PromotedAtMs: 5)),
        new BranchesRecord([(new(Topic, 1), Branch.First(Topic).Fork(Guid.AllBitsSet, 7) with { Start = 3 })]),
        new RecoveryRecord(Guid.AllBitsSet),
        new RestartLeaseRecord(new NodeId(2)),
        new ReplacedDirectoryRecord(new NodeId(2), Guid.AllBitsSet),
        new SchemaIdRecord(new RecentSchemaId(7, Guid.AllBitsSet, Topic, "history")),
        new TopicRecoveryRecord(Topic, AtMs: 5),
    ];

    private static ReportedState State(int leader, int epoch) =>
        new()
        {
            Leader = new NodeId(leader),
            LeaderEpoch = new Term(epoch),
            ConfigurationIndex = new LogIndex(70_000),
            ReportNumber = 80_000,
            Voters = [Replica(1), Replica(2)],
            Learners = [Replica(3)],
            InSync = [new NodeId(leader)],
        };

    [Fact]
    public void Every_record_type_round_trips()
    {
        Assert.Equal(Enum.GetValues<MetadataRecordType>().Skip(1), OneOfEach.Select(static r => r.Type));
        var bytes = Write(OneOfEach);

        var read = MetadataRecordCodec.Read(bytes);

        Assert.Equal(bytes, Write([.. read]));
        foreach (var (wrote, got) in OneOfEach.Zip(read))
            Assert.Equivalent(wrote, got, strict: true);
    }

    [Fact]
    public void The_on_disk_layout_matches_the_golden_bytes()
    {
        // envelope 1, one record: type 8 (delete topic), version 0, 24 bytes: name, id, no tags; CRC-32C.
        var bytes = Write([new DeleteTopicRecord("orders", Topic)]);

        Assert.Equal(
            "0101080018076F7264657273112233445566778899AABBCCDDEEFF0000",
            Convert.ToHexString(bytes.AsSpan(..^4))
        );
        Assert.Equal(0xE3069283u, Crc("123456789"u8));
        Assert.Equal(Crc(bytes.AsSpan(..^4)), BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(^4..)));
    }

    [Fact]
    public void A_restored_backup_without_a_revision_keeps_the_layout_of_format_level_6()
    {
        var restored = new BackupImage("b").RestoredTopics.Add(Topic, new("b/restore/p", int.MaxValue));
        var bytes = Write([new BackupRecord(new("b") { RestoredFrom = "a", RestoredTopics = restored })]);

        var read = Assert.IsType<BackupRecord>(Assert.Single(MetadataRecordCodec.Read(bytes))).Backup;

        Assert.Equal(
            "010138001902620261027002112233445566778899AABBCCDDEEFF000100",
            Convert.ToHexString(bytes.AsSpan(..^4))
        );
        Assert.Equal(["a"], read.Sources);
        Assert.Equal("b/restore/p", read.PlanOf(Topic, 5));
    }

    [Fact]
    public void Every_truncation_is_a_typed_failure()
    {
        var bytes = Write(OneOfEach);

        for (var length = 0; length < bytes.Length; length++)
        {
            var failure = Assert.Throws<MetadataFormatException>(() =>
                MetadataRecordCodec.Read(bytes.AsMemory(0, length))
            );
            Assert.Equal(MetadataFormatFailure.Corrupt, failure.Failure);
        }
    }

    [Fact]
    public void Every_flipped_bit_is_a_typed_failure()
    {
        var bytes = Write(OneOfEach);

        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            var flipped = (byte[])bytes.Clone();
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            var failure = Assert.Throws<MetadataFormatException>(() => MetadataRecordCodec.Read(flipped));
            Assert.Equal(MetadataFormatFailure.Corrupt, failure.Failure);
        }
    }

    [Fact]
    public void Corruption_that_the_checksum_does_not_show_gives_records_or_a_typed_failure_and_nothing_else()
    {
        var bytes = Write(OneOfEach);
        var failures = 0;
        Gen.Select(Gen.Int[0, bytes.Length - 5], Gen.Byte, Gen.Int[0, bytes.Length - 5], Gen.Byte)
            .ForAll(
                (first, firstValue, second, secondValue) =>
                {
                    var corrupt = (byte[])bytes.Clone();
                    corrupt[first] = firstValue;
                    corrupt[second] = secondValue;
                    Seal(corrupt);
                    try
                    {
                        MetadataRecordCodec.Read(corrupt);
                    }
                    catch (MetadataFormatException)
                    {
                        Interlocked.Increment(ref failures);
                    }
                },
                runs: 2000
            );

        // About half of the changes hit only ids and numbers, in which every value is valid.
        Assert.True(failures > 800, $"only {failures} of the damages were noticed: the test looks past the layouts");
    }

    [Theory]
    [InlineData("02010800", MetadataFormatFailure.UnsupportedEnvelope)]
    [InlineData("01017F0000", MetadataFormatFailure.UnknownRecordType)]
    [InlineData("0101000000", MetadataFormatFailure.UnknownRecordType)]
    [InlineData("0101040100", MetadataFormatFailure.UnsupportedRecordVersion)]
    [InlineData("01010400050000000101", MetadataFormatFailure.MalformedRecord)] // a body that ends before its tags
    [InlineData("010104000600000001010000", MetadataFormatFailure.MalformedRecord)] // a byte after the last record
    [InlineData("010104000800000001010105AA", MetadataFormatFailure.MalformedRecord)] // a tag that RaftLog never writes
    [InlineData("01FFFFFFFF0F04", MetadataFormatFailure.MalformedRecord)] // four billion records
    [InlineData("01010400FFFFFFFF0F", MetadataFormatFailure.MalformedRecord)] // a body of four billion bytes
    [InlineData("0101040006FFFFFFFE0100", MetadataFormatFailure.MalformedRecord)] // node -2
    public void Data_unknown_to_this_release_is_never_skipped(string hex, MetadataFormatFailure expected)
    {
        var failure = Assert.Throws<MetadataFormatException>(() => MetadataRecordCodec.Read(Sealed(hex)));

        Assert.Equal(expected, failure.Failure);
    }

    [Fact]
    public void Voters_that_contradict_each_other_are_refused()
    {
        // A topic "t" with one replica, whose only partition names replica 1 of 0..0.
        var bytes = Sealed(
            "01"
                + "01"
                + "06"
                + "00"
                + "30"
                + "0274"
                + "11223344556677889900AABBCCDDEEFF"
                + "00"
                + "0200000001"
                + "0211223344556677889900AABBCCDDEEFF"
                + "020001"
                + "020001"
                + "00"
        );

        var failure = Assert.Throws<MetadataFormatException>(() => MetadataRecordCodec.Read(bytes));

        Assert.Equal(MetadataFormatFailure.MalformedRecord, failure.Failure);
        Assert.Contains("replica position", failure.Message, StringComparison.Ordinal);
    }

    private static ReplicaIdentity Replica(int id) => Controller.Broker(id).Identity;

    private static byte[] Write(IReadOnlyCollection<MetadataRecord> records)
    {
        var output = new ArrayBufferWriter<byte>();
        MetadataRecordCodec.Write(output, records);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Sealed(string hex)
    {
        byte[] bytes = [.. Convert.FromHexString(hex), 0, 0, 0, 0];
        Seal(bytes);
        return bytes;
    }

    private static void Seal(byte[] bytes) =>
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(^4..), Crc(bytes.AsSpan(..^4)));

    /// <summary>Byte by byte, so that it shares nothing with the codec's loop but the instruction.</summary>
    private static uint Crc(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        foreach (var single in bytes)
            crc = BitOperations.Crc32C(crc, single);
        return ~crc;
    }
}
