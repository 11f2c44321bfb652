using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// The client and server of an inter-broker RPC that carries a list of requests (rows) and returns an error code per
/// row. A row is sent immediately while few calls to its broker are in flight. Beyond that, rows are batched, because a
/// broker limits concurrent calls, and heartbeats count towards the limit. Thread-safe.
/// </summary>
/// <remarks>
/// The queue is bounded by its callers: one row per completing transaction or in-flight request.
/// <code>
/// request    rows, concatenated
/// response   for each row, error : int16
/// </code>
/// </remarks>
/// <param name="self">This broker's id. Rows addressed to it are served locally.</param>
/// <param name="peers">The RPC client for other brokers.</param>
/// <param name="time">The broker's clock.</param>
/// <param name="serve">Executes a row on the receiving broker.</param>
internal sealed class BatchedCalls<TRow>(
    NodeId self,
    IPeerCalls peers,
    TimeProvider time,
    Func<TRow, Task<ErrorCode>> serve
)
    where TRow : ICallRow<TRow>
{
    /// <summary>The maximum number of in-flight calls to one broker.</summary>
    internal const int CallsMax = 48;

    private const int RowsMax = 128;

    /// <summary>
    /// A row that takes longer fails with REQUEST_TIMED_OUT, so that it does not delay the other rows in its call.
    /// </summary>
    private const int TimeoutSeconds = 3;

    private readonly ConcurrentDictionary<NodeId, BrokerCallQueue> _queues = new();

    internal void Register(PeerCallDispatcher dispatcher) => dispatcher.Register(TRow.CallKind, HandleAsync);

    /// <summary>
    /// Executes a row on a broker. Always completes. After BROKER_NOT_AVAILABLE or REQUEST_TIMED_OUT, the row may have
    /// been executed, or may still be.
    /// </summary>
    internal Task<ErrorCode> SubmitAsync(NodeId broker, TRow row)
    {
        if (broker == self)
            return ServeAsync(row);
        if (broker.IsNone)
            return Task.FromResult(ErrorCode.LeaderNotAvailable);
        var queue = _queues.GetOrAdd(broker, static _ => new BrokerCallQueue());
        var pending = new PendingRow(
            row,
            new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        if (queue.Add(pending))
            _ = SendAsync(broker, queue);
        return pending.Outcome.Task;
    }

    private async Task SendAsync(NodeId broker, BrokerCallQueue queue)
    {
        while (queue.TakeOrRelease() is { } rows)
        {
            var response = await CallAsync(broker, rows);
            var hasResponse = response.Length == rows.Length * sizeof(short);
            for (var i = 0; i < rows.Length; i++)
                rows[i]
                    .Outcome.SetResult(
                        hasResponse
                            ? (ErrorCode)BinaryPrimitives.ReadInt16BigEndian(response.Span[(i * sizeof(short))..])
                            : ErrorCode.BrokerNotAvailable
                    );
        }
    }

    /// <returns>The response; empty if the call failed.</returns>
    private async Task<ReadOnlyMemory<byte>> CallAsync(NodeId broker, PendingRow[] rows)
    {
        try
        {
            return await peers.CallAsync(broker, (byte)TRow.CallKind, Write(rows), CancellationToken.None);
        }
        catch (PeerCallException)
        {
            return default;
        }
    }

    private static ReadOnlyMemory<byte> Write(PendingRow[] rows)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        foreach (var pending in rows)
            pending.Row.Write(ref writer);
        writer.Complete();
        return output.WrittenMemory;
    }

    private static List<TRow> Read(ReadOnlyMemory<byte> request)
    {
        var reader = new KafkaReader(request);
        var rows = new List<TRow>();
        while (reader.Remaining > 0)
            rows.Add(TRow.Read(ref reader));
        return rows;
    }

    private async ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var errors = await Task.WhenAll(Read(request).ConvertAll(ServeAsync));
        var response = new byte[errors.Length * sizeof(short)];
        for (var i = 0; i < errors.Length; i++)
            BinaryPrimitives.WriteInt16BigEndian(response.AsSpan(i * sizeof(short)), (short)errors[i]);
        return response;
    }

    private async Task<ErrorCode> ServeAsync(TRow row)
    {
        try
        {
            return await serve(row).WaitAsync(TimeSpan.FromSeconds(TimeoutSeconds), time);
        }
        catch (TimeoutException)
        {
            return ErrorCode.RequestTimedOut;
        }
    }

    private readonly record struct PendingRow(TRow Row, TaskCompletionSource<ErrorCode> Outcome);

    /// <summary>The queued rows for one broker, and the number of active senders.</summary>
    private sealed class BrokerCallQueue
    {
        private readonly Lock _lock = new();
        private readonly Queue<PendingRow> _waiting = new();
        private int _senders;

        /// <returns>True when the caller has become a sender.</returns>
        internal bool Add(in PendingRow pending)
        {
            lock (_lock)
            {
                _waiting.Enqueue(pending);
                if (_senders == CallsMax)
                    return false;
                _senders++;
                return true;
            }
        }

        /// <summary>
        /// Dequeues the rows for the next call. If there are none, returns null and releases the caller's sender slot.
        /// </summary>
        internal PendingRow[]? TakeOrRelease()
        {
            lock (_lock)
            {
                if (_waiting.Count == 0)
                {
                    _senders--;
                    return null;
                }

                var rows = new PendingRow[Math.Min(_waiting.Count, RowsMax)];
                for (var i = 0; i < rows.Length; i++)
                    rows[i] = _waiting.Dequeue();
                return rows;
            }
        }
    }
}
