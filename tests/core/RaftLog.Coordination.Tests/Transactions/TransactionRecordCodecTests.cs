using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Transactions;

/// <summary>The bytes of <c>__transaction_state</c>, as Kafka's schemas lay them out.</summary>
public sealed class TransactionRecordCodecTests
{
    private const string Key = "0000" + "00027478";
    private const string Head = "0000000000000007" + "0003" + "0000EA60";
    private const string Times = "0000000000000200" + "0000000000000100";
    private const string Version0 =
        "0000" + Head + "02" + "00000001" + "000174" + "00000002" + "00000001" + "00000004" + Times;
    private const string Untagged =
        "0001" + Head + "02" + "02" + "0274" + "03" + "00000001" + "00000004" + "00" + Times;
    private const string Version1 = Untagged + "03" + "00080000000000000007" + "01080000000000000009" + "02020002";

    [Fact]
    public void Version_1_is_written()
    {
        var stored = new StoredTransaction
        {
            Producer = new(7, 3),
            PreviousProducerId = 7,
            NextProducerId = 9,
            TimeoutMs = 60_000,
            Status = TransactionStatus.PrepareCommit,
            Partitions = StoredTransaction.NoPartitions.Union([new("t", 4), new("t", 1)]),
            StartedMs = 256,
            UpdatedMs = 512,
            BumpedEpoch = true,
        };

        Assert.Equal((Key, Version1), Write(new TransactionRecord("tx", stored)));
    }

    [Theory]
    [InlineData(Version0, Untagged + "00")]
    [InlineData(Version1, Version1)]
    public void Both_versions_are_read_and_every_truncation_is_malformed(string value, string written)
    {
        Assert.Equal((Key, written), Write(Assert.NotNull(Read(Key, value))));
        for (var length = 0; length < value.Length; length += 2)
            Assert.Throws<MalformedMessageException>(() => Read(Key, value[..length]));
    }

    [Theory]
    [InlineData("0001" + "00027478", Version1)]
    [InlineData(Key, "0002")]
    [InlineData(Key, "0000" + Head + "09" + "00000000" + Times)]
    public void An_unknown_kind_version_or_status_is_passed_over(string key, string value) =>
        Assert.Null(Read(key, value));

    [Fact]
    public void An_ongoing_transaction_that_could_not_be_fenced_is_malformed() =>
        Assert.Throws<MalformedMessageException>(static () =>
            Read(Key, "0000" + "0000000000000007" + "7FFF" + "0000EA60" + "01" + "00000000" + Times)
        );

    private static TransactionRecord? Read(string key, string value) =>
        TransactionRecordCodec.Read(Convert.FromHexString(key), Convert.FromHexString(value));

    private static (string Key, string Value) Write(TransactionRecord record)
    {
        var (key, value) = TransactionRecordCodec.Write(record);
        return (Convert.ToHexString(key), Convert.ToHexString(value ?? []));
    }
}
