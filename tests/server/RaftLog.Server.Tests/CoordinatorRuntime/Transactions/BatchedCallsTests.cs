using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.Tests.Cluster;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

/// <summary>The calls that carry verifications and markers from one broker to another.</summary>
public sealed class BatchedCallsTests
{
    private const string PartitionBytes = "00000001" + "11111111222233334444555555555555" + "00000007";

    private static readonly PeerIdentity Asker = new(new NodeId(1), Guid.Empty, Guid.Empty, "cluster");
    private static readonly NodeId Other = new(2);
    private static readonly RaftGroupId[] Partitions = [new(new Guid("11111111-2222-3333-4444-555555555555"), 7)];

    private readonly FakeTimeProvider _time = new();
    private readonly PeerCallDispatcher _other = new();
    private readonly ConcurrentQueue<byte[]> _requests = [];

    [Fact]
    public Task A_verification_matches_its_golden_bytes() =>
        AssertBytesAsync(Join(9), "00027478" + "0000000000000009" + "0003" + "01" + PartitionBytes, static row =>
            row with
            {
                Partitions = Partitions,
            }
        );

    [Fact]
    public Task A_marker_matches_its_golden_bytes() =>
        AssertBytesAsync(
            new MarkerRow(
                new TransactionMarker(ControlRecordType.Commit, 9, 3, 5, 256),
                MarkerKind.KeepsEpoch,
                Partitions
            ),
            "01" + "0000000000000009" + "0003" + "00000005" + "0000000000000100" + "00" + PartitionBytes,
            static row => row with { Partitions = Partitions }
        );

    [Fact]
    public async Task Rows_beyond_the_in_flight_limit_share_a_call_and_get_separate_responses()
    {
        var gate = new TaskCompletionSource();
        var calls = Connect<AddPartitionsRow>(async row =>
        {
            await gate.Task;
            return (ErrorCode)row.Producer.Id;
        });

        var asked = Enumerable.Range(0, 100).Select(id => calls.SubmitAsync(Other, Join(id))).ToList();
        gate.SetResult();

        Assert.Equal(Enumerable.Range(0, 100), (await Task.WhenAll(asked)).Select(static error => (int)error));
        Assert.Equal(BatchedCalls<AddPartitionsRow>.CallsMax + 1, _requests.Count);
    }

    [Fact]
    public async Task A_row_that_never_completes_times_out()
    {
        var asked = Connect<AddPartitionsRow>(static _ => new TaskCompletionSource<ErrorCode>().Task)
            .SubmitAsync(Other, Join(1));

        _time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(ErrorCode.RequestTimedOut, await asked);
    }

    [Fact]
    public async Task Calls_that_fail_make_room_for_the_next()
    {
        var calls = new BatchedCalls<AddPartitionsRow>(
            Asker.Node,
            new FakePeerCalls(static (_, _, _) => throw new PeerCallException("gone")),
            _time,
            static _ => Task.FromResult(ErrorCode.None)
        );

        for (var i = 0; i <= BatchedCalls<AddPartitionsRow>.CallsMax; i++)
            Assert.Equal(ErrorCode.BrokerNotAvailable, await calls.SubmitAsync(Other, Join(i)));
    }

    private static AddPartitionsRow Join(long producerId) => new("tx", new(producerId, 3), Adds: true, Partitions);

    /// <summary>Asserts that the row round-trips, and that truncated bytes are rejected.</summary>
    private async Task AssertBytesAsync<TRow>(TRow row, string hex, Func<TRow, TRow> comparable)
        where TRow : ICallRow<TRow>
    {
        var calls = Connect<TRow>(arrived =>
            Task.FromResult(row.Equals(comparable(arrived)) ? ErrorCode.None : ErrorCode.InvalidRequest)
        );

        Assert.Equal(ErrorCode.None, await calls.SubmitAsync(Other, row));

        var bytes = Assert.Single(_requests);
        Assert.Equal(hex, Convert.ToHexString(bytes));
        foreach (var length in Enumerable.Range(1, bytes.Length - 1))
            await Assert.ThrowsAsync<MalformedMessageException>(() =>
                _other
                    .HandleAsync(Asker, (byte)TRow.CallKind, bytes.AsMemory(0, length), CancellationToken.None)
                    .AsTask()
            );
    }

    private BatchedCalls<TRow> Connect<TRow>(Func<TRow, Task<ErrorCode>> serve)
        where TRow : ICallRow<TRow>
    {
        new BatchedCalls<TRow>(Other, new NoPeerCalls(TimeProvider.System), _time, serve).Register(_other);
        var peers = new FakePeerCalls(
            (_, kind, request) =>
            {
                _requests.Enqueue(request.ToArray());
                return _other.HandleAsync(Asker, kind, request, CancellationToken.None).AsTask();
            }
        );
        return new BatchedCalls<TRow>(Asker.Node, peers, _time, serve);
    }
}
