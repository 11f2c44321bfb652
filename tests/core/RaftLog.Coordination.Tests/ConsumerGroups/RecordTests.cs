using System.Text;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>Records of <c>__consumer_offsets</c>, byte for byte as Kafka has them.</summary>
public sealed class RecordTests
{
    private static readonly Guid Topic = new(
        Convert.FromHexString("000102030405060708090a0b0c0d0e0f"),
        bigEndian: true
    );

    private static readonly StoredClassicMember Member = new(
        "m-1",
        "i",
        "cl",
        "/h",
        300_000,
        45_000,
        Encoding.ASCII.GetBytes("sub"),
        Encoding.ASCII.GetBytes("as")
    );

    [Fact]
    public void An_offset_is_written_in_version_4_with_its_topics_id()
    {
        var record = new OffsetRecord("g", "t", 0, new CommittedOffset(42, 7, "md", 1_700_000_000_000, TopicId: Topic));

        var (key, value) = GroupRecordCodec.Write(record);

        Assert.Equal("000100016700017400000000", Hex(key));
        Assert.Equal(
            "0004000000000000002a00000007036d640000018bcfe56800" + "010010" + "000102030405060708090a0b0c0d0e0f",
            Hex(value)
        );
        Assert.Equal(record, GroupRecordCodec.Read(key, value));
    }

    [Fact]
    public void An_offset_without_a_topics_id_is_written_in_version_3()
    {
        var (key, value) = GroupRecordCodec.Write(
            new OffsetRecord("g", "t", 0, new CommittedOffset(42, 7, "", 1_700_000_000_000))
        );

        Assert.Equal("000100016700017400000000", Hex(key));
        Assert.Equal("0003000000000000002a0000000700000000018bcfe56800", Hex(value));
    }

    [Fact]
    public void An_offset_with_an_expiry_and_no_topic_id_is_written_in_version_1()
    {
        var (_, value) = GroupRecordCodec.Write(
            new OffsetRecord("g", "t", 0, new CommittedOffset(42, 7, "md", 1_700_000_000_000, 1_700_000_060_000))
        );

        Assert.Equal("0001" + "000000000000002a" + "00026d64" + "0000018bcfe56800" + "0000018bcfe65260", Hex(value));
    }

    [Fact]
    public void An_offset_with_an_expiry_keeps_its_topic_id_and_branch()
    {
        var offset = new CommittedOffset(42, 7, "md", 1_700_000_000_000, 1_700_000_060_000).On(Topic, Guid.AllBitsSet);
        var (key, value) = GroupRecordCodec.Write(new OffsetRecord("g", "t", 0, offset));

        Assert.Equal(1_700_000_060_000, offset.ExpiresAtMs);
        Assert.Equal(new OffsetRecord("g", "t", 0, offset), GroupRecordCodec.Read(key, value));
    }

    [Fact]
    public void A_group_is_written_in_version_3()
    {
        var stored = new StoredClassicGroup("consumer", 5, "range", "m-1", 1_700_000_000_000, [Member]);

        var (key, value) = GroupRecordCodec.Write(new ClassicGroupRecord("g", stored));

        Assert.Equal("0002000167", Hex(key));
        Assert.Equal(
            "0003"
                + "0008636f6e73756d6572"
                + "00000005"
                + "000572616e6765"
                + "00036d2d31"
                + "0000018bcfe56800"
                + "00000001"
                + "00036d2d31"
                + "000169"
                + "0002636c"
                + "00022f68"
                + "000493e0"
                + "0000afc8"
                + "00000003737562"
                + "000000026173",
            Hex(value)
        );
    }

    [Fact]
    public void An_empty_group_has_neither_protocol_nor_leader()
    {
        var (_, value) = GroupRecordCodec.Write(
            new ClassicGroupRecord("g", new StoredClassicGroup("", 0, null, null, 1_700_000_000_000, []))
        );

        Assert.Equal("0003" + "0000" + "00000000" + "ffff" + "ffff" + "0000018bcfe56800" + "00000000", Hex(value));
    }

    [Fact]
    public void Deletions_are_written_as_tombstones()
    {
        Assert.Null(GroupRecordCodec.Write(new OffsetRecord("g", "t", 0, null)).Value);
        Assert.Null(GroupRecordCodec.Write(new ClassicGroupRecord("g", null)).Value);
        Assert.Equal(
            new OffsetRecord("g", "t", 0, null),
            GroupRecordCodec.Read(Bytes("000100016700017400000000"), null)
        );
        Assert.Equal(new ClassicGroupRecord("g", null), GroupRecordCodec.Read(Bytes("0002000167"), null));
    }

    [Theory]
    [InlineData("0000" + "000000000000002a" + "00026d64" + "0000018bcfe56800", -1, -1L)]
    [InlineData(
        "0001" + "000000000000002a" + "00026d64" + "0000018bcfe56800" + "0000018bcfe65260",
        -1,
        1_700_000_060_000L
    )]
    [InlineData("0002" + "000000000000002a" + "00026d64" + "0000018bcfe56800", -1, -1L)]
    [InlineData("0003" + "000000000000002a" + "00000007" + "00026d64" + "0000018bcfe56800", 7, -1L)]
    [InlineData("0004" + "000000000000002a" + "00000007" + "036d64" + "0000018bcfe56800" + "00", 7, -1L)]
    public void Offsets_of_every_version_are_read(string value, int epoch, long expiresAtMs)
    {
        var record = GroupRecordCodec.Read(Bytes("000100016700017400000000"), Bytes(value));

        Assert.Equal(
            new OffsetRecord("g", "t", 0, new CommittedOffset(42, epoch, "md", 1_700_000_000_000, expiresAtMs)),
            record
        );
    }

    [Fact]
    public void An_offset_of_clients_before_0_9_is_read()
    {
        var record = GroupRecordCodec.Read(
            Bytes("000000016700017400000000"),
            Bytes("0000" + "000000000000002a" + "00026d64" + "0000018bcfe56800")
        );

        Assert.Equal(new OffsetRecord("g", "t", 0, new CommittedOffset(42, -1, "md", 1_700_000_000_000)), record);
    }

    [Fact]
    public void A_version_0_group_record_has_one_timeout_and_no_timestamp()
    {
        const string value =
            "0000"
            + "0008636f6e73756d6572"
            + "00000005"
            + "000572616e6765"
            + "00036d2d31"
            + "00000001"
            + "00036d2d31"
            + "0002636c"
            + "00022f68"
            + "0000afc8"
            + "00000003737562"
            + "000000026173";

        var record = Assert.IsType<ClassicGroupRecord>(GroupRecordCodec.Read(Bytes("0002000167"), Bytes(value)));

        Assert.Equal(-1, record.Stored!.SinceMs); // not a tombstone
        var member = Assert.Single(record.Stored.Members);
        Assert.Equal((45_000, 45_000, null), (member.RebalanceTimeoutMs, member.SessionTimeoutMs, member.InstanceId));
    }

    [Theory]
    [InlineData("0013" + "000167" + "00016d")]
    [InlineData("00ff" + "0001")]
    [InlineData("00")]
    [InlineData("")]
    public void Kinds_this_release_does_not_know_are_skipped(string key) =>
        Assert.Null(GroupRecordCodec.Read(Bytes(key), Bytes("0000")));

    [Fact]
    public void Versions_this_release_does_not_know_are_skipped()
    {
        Assert.Null(GroupRecordCodec.Read(Bytes("000100016700017400000000"), Bytes("0005" + "00")));
        Assert.Null(GroupRecordCodec.Read(Bytes("0002000167"), Bytes("0009" + "00")));
    }

    [Fact]
    public void Every_truncation_is_malformed()
    {
        var (key, value) = GroupRecordCodec.Write(
            new ClassicGroupRecord("g", new StoredClassicGroup("consumer", 5, "range", "m-1", 1, [Member]))
        );
        for (var length = 0; length < value!.Length; length++) // not a tombstone
        {
            var cut = value[..length];
            Assert.Throws<MalformedMessageException>(() => GroupRecordCodec.Read(key, cut));
        }
    }

    public static TheoryData<string, GroupRecord, string, string> ConsumerGroupRecords
    {
        get
        {
            var metadata = new ConsumerMemberMetadata
            {
                ClientId = "cl",
                ClientHost = "/h",
                Topics = ["t", "u"],
                RebalanceTimeoutMs = 300_000,
            };
            var classic = new ClassicMembership(45_000, [new MemberProtocol("range", Encoding.ASCII.GetBytes("sub"))]);
            var partitions = PartitionSet.Of([new(Topic, 2), new(Topic, 0)]);
            const string rows = "02" + "000102030405060708090a0b0c0d0e0f" + "03" + "00000000" + "00000002" + "00";
            return new()
            {
                {
                    "epoch",
                    new ConsumerGroupRecord("g", new StoredConsumerGroup(5, 0)),
                    "0003000167",
                    "0000" + "00000005" + "00"
                },
                {
                    "epoch and hash",
                    new ConsumerGroupRecord("g", new StoredConsumerGroup(5, 7)),
                    "0003000167",
                    "0000" + "00000005" + "01" + "00" + "08" + "0000000000000007"
                },
                {
                    "member",
                    new ConsumerMemberRecord("g", "m", metadata),
                    "0005" + "000167" + "00016d",
                    "0000"
                        + "00"
                        + "00"
                        + "03636c"
                        + "032f68"
                        + "03"
                        + "0274"
                        + "0275"
                        + "00"
                        + "000493e0"
                        + "00"
                        + "00"
                },
                {
                    "member with everything",
                    new ConsumerMemberRecord(
                        "g",
                        "m",
                        metadata with
                        {
                            InstanceId = "i",
                            RackId = "r",
                            Topics = [],
                            Pattern = "t.*",
                            ServerAssignor = "range",
                            Classic = classic,
                        }
                    ),
                    "0005" + "000167" + "00016d",
                    "0000"
                        + "0269"
                        + "0272"
                        + "03636c"
                        + "032f68"
                        + "01"
                        + "04742e2a"
                        + "000493e0"
                        + "0672616e6765"
                        + "01"
                        + "00"
                        + "12"
                        + "01"
                        + "0000afc8"
                        + "02"
                        + "0672616e6765"
                        + "04737562"
                        + "00"
                        + "00"
                },
                {
                    "target epoch",
                    new TargetEpochRecord("g", new StoredTargetEpoch(5, 0)),
                    "0006000167",
                    "0000" + "00000005" + "00"
                },
                {
                    "target",
                    new TargetAssignmentRecord("g", "m", partitions),
                    "0007" + "000167" + "00016d",
                    "0000" + rows + "00"
                },
                {
                    "current",
                    new CurrentAssignmentRecord(
                        "g",
                        "m",
                        new MemberAssignment(5, 4, MemberState.UnrevokedPartitions, partitions, PartitionSet.Empty)
                    ),
                    "0008" + "000167" + "00016d",
                    "0000" + "00000005" + "00000004" + "01" + rows + "01" + "00"
                },
                {
                    "pattern",
                    new ResolvedPatternRecord("g", "t.*", new ResolvedPattern(["t", "u"], 0, 1_700_000_000_000)),
                    "0010" + "000167" + "0003742e2a",
                    "0000" + "03" + "0274" + "0275" + "0000000000000000" + "0000018bcfe56800" + "00"
                },
            };
        }
    }

    [Theory]
    [MemberData(nameof(ConsumerGroupRecords))]
    public void Consumer_group_records_match_the_Kafka_format(
        string what,
        GroupRecord record,
        string expectedKey,
        string expectedValue
    )
    {
        var (key, value) = GroupRecordCodec.Write(record);

        Assert.Equal((what, expectedKey, expectedValue), (what, Hex(key), Hex(value)));
        var again = GroupRecordCodec.Write(GroupRecordCodec.Read(key, value)!); // a known record type
        Assert.Equal((expectedKey, expectedValue), (Hex(again.Key), Hex(again.Value)));
        var end = GroupRecordCodec.Read(key, null);
        Assert.Equal(record.GetType(), end!.GetType()); // a known record type
        Assert.Equal(
            (expectedKey, (byte[]?)null),
            (Hex(GroupRecordCodec.Write(end).Key), GroupRecordCodec.Write(end).Value)
        );
        for (var length = 0; length < value!.Length; length++) // not a tombstone
        {
            var cut = value[..length];
            Assert.Throws<MalformedMessageException>(() => GroupRecordCodec.Read(key, cut));
        }
    }

    [Fact]
    public void Partitions_have_epochs_of_their_own()
    {
        var value =
            "0000"
            + "00000005"
            + "00000004"
            + "00"
            + "02"
            + "000102030405060708090a0b0c0d0e0f"
            + "02"
            + "00000003"
            + "01"
            + "00"
            + "05"
            + "02"
            + "00000004"
            + "01"
            + "00";

        var record = Assert.IsType<CurrentAssignmentRecord>(
            GroupRecordCodec.Read(Bytes("0008" + "000167" + "00016d"), Bytes(value))
        );

        Assert.Equal(3, Assert.Single(record.Current!.Assigned.Partitions.ToArray()).Partition); // not a tombstone
        Assert.Equal((4, null), (record.Current.Since.Find(new(Topic, 3)), record.Current.Since.Find(new(Topic, 2))));
        Assert.Equal(value, Hex(GroupRecordCodec.Write(record).Value));
    }

    private static string Hex(byte[]? bytes) => Convert.ToHexStringLower(bytes ?? []);

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex);
}
