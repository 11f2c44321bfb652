using System.Text;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.Tests.AdminApi;

public sealed class InternalRecordJsonTests
{
    private static readonly PartitionSet Partitions = PartitionSet.Of([new(Guid.AllBitsSet, 3)]);

    /// <summary>Version 0; topic t with partition 5; no user data.</summary>
    private static readonly StoredClassicMember Member = new(
        "m",
        null,
        "c",
        "/h",
        1,
        2,
        default,
        Convert.FromHexString("0000" + "00000001" + "000174" + "0000000100000005" + "ffffffff")
    );

    private static readonly (GroupRecord Record, string Json)[] Samples =
    [
        (new OffsetRecord("g", "t", 1, new(long.MaxValue, 2, "", 3)), """Commit"} {"offset":9223372036854775807,"""),
        (new OffsetRecord("g", "t", 1, null), """{"group":"g","topic":"t","partition":1,"type":"OffsetCommit"} null"""),
        (
            new ClassicGroupRecord("g", new("consumer", 1, "range", "m", 0, [Member])),
            """[{"topic":"t","partitions":[5]}]"""
        ),
        (new ClassicGroupRecord("g", new("connect", 1, "eager", "m", 0, [Member])), "\"assignment\":\"AAAAAAAB"),
        (new ConsumerGroupRecord("g", new(7, 8)), """ConsumerGroupMetadata"} {"epoch":7,"metadataHash":8}"""),
        (
            new ConsumerMemberRecord(
                "g",
                "m",
                new()
                {
                    ClientId = "c",
                    ClientHost = "/h",
                    Topics = ["t"],
                }
            ),
            """subscribedTopicNames":["t"]"""
        ),
        (new TargetEpochRecord("g", new(7, 9)), """{"assignmentEpoch":7,"""),
        (new TargetAssignmentRecord("g", "m", Partitions), """{"topicId":"_____________________w","partitions":[3]}"""),
        (
            new CurrentAssignmentRecord("g", "m", new(2, 1, MemberState.Stable, Partitions, PartitionSet.Empty)),
            """{"memberEpoch":2,"previousMemberEpoch":1,"state":"Stable","""
        ),
        (new ResolvedPatternRecord("g", "t.+", new(["ta"], 1, 2)), """RegularExpression"} {"topics":["ta"],"""),
    ];

    [Fact]
    public void Each_group_record_type_becomes_JSON() =>
        Assert.All(Samples, static sample =>
            Assert.Contains(sample.Json, Decode(GroupRecordCodec.Write(sample.Record)), StringComparison.Ordinal)
        );

    [Fact]
    public void A_transaction_record_becomes_JSON() =>
        Assert.StartsWith(
            """{"transactionalId":"x","type":"TransactionLog"} {"state":"Empty","producerId":4,"producerEpoch":5,""",
            Decode(
                TransactionRecordCodec.Write(new("x", new() { Producer = new(4, 5), TimeoutMs = 6 })),
                TopicNames.TransactionState
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void Truncated_records_unknown_types_and_other_topics_stay_raw()
    {
        foreach (var (key, value) in Samples.Select(static sample => GroupRecordCodec.Write(sample.Record)))
        {
            for (var length = 0; length < key.Length; length++)
                Assert.Null(Decode((key[..length], value)));
            for (var length = 0; length < value?.Length; length++)
                Assert.Null(Decode((key, value[..length])));
            Assert.Null(Decode(([0x7f, .. key[1..]], value)));
            Assert.Null(Decode((key, value), "orders"));
        }
    }

    private static string? Decode((byte[] Key, byte[]? Value) record, string topic = TopicNames.ConsumerOffsets) =>
        InternalRecordJson.ForTopic(topic)?.Decode(record.Key, record.Value) is var (key, value)
            ? $"{Encoding.UTF8.GetString(key)} {(value is null ? "null" : Encoding.UTF8.GetString(value))}"
            : null;
}
