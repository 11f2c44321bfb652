using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Transactions;

/// <summary>
/// Both ends of a kind of call whose rows are each answered with an error code. A row leaves at once while few calls to its broker are under way.
/// Beyond that rows share calls, since a broker takes only so many, and its heartbeats are among them. Any thread.
/// </summary>
/// <remarks>
/// What waits is bounded by who asks: one row for each transaction that ends, or request in flight.
/// <code>
/// request   rows, one after the other
/// answer    for each row, error : int16
/// </code>
/// </remarks>
/// <param name="self">This broker, whose rows take no call.</param>
/// <param name="peers">Calls to the others.</param>
/// <param name="time">The broker's clock.</param>
/// <param name="serve">Carries out a row on the broker that was asked.</param>
internal sealed class BatchedCalls<TRow>(NodeId self, IPeerCalls peers, TimeProvider time, Func<TRow, Task<ErrorCode>> serve) where TRow : ICallRow<TRow>
{
    /// <summary>Calls under way to one broker.</summary>
    internal const int CallsMax = 48;

    private const int RowsMax = 128;

    /// <summary>A row that takes longer is answered with REQUEST_TIMED_OUT, so that it does not hold back the others of its call.</summary>
    private const int PatienceSeconds = 3;

    private readonly ConcurrentDictionary<NodeId, Lane> _lanes = new();

    /// <summary>Has the calls of other brokers answered.</summary>
    internal void Register(PeerCallDispatcher dispatcher) => dispatcher.Register(TRow.CallKind, AnswerAsync);

    /// <summary>Has a broker carry out a row. Always completes; after BROKER_NOT_AVAILABLE or REQUEST_TIMED_OUT the broker may have acted, or still act.</summary>
    internal Task<ErrorCode> AskAsync(NodeId broker, TRow row)
    {
        if (broker == self) return ServeAsync(row);
        if (broker.IsNone) return Task.FromResult(ErrorCode.LeaderNotAvailable);
        var lane = _lanes.GetOrAdd(broker, static _ => new Lane());
        var asked = new Asked(row, new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously));
        if (lane.Add(asked)) _ = SendAsync(broker, lane);
        return asked.Outcome.Task;
    }

    private async Task SendAsync(NodeId broker, Lane lane)
    {
        while (lane.TakeOrRelease() is { } rows)
        {
            var answer = await CallAsync(broker, rows);
            var isAnswered = answer.Length == rows.Length * sizeof(short);
            for (var i = 0; i < rows.Length; i++)
                rows[i].Outcome.SetResult(isAnswered ? (ErrorCode)BinaryPrimitives.ReadInt16BigEndian(answer.Span[(i * sizeof(short))..]) : ErrorCode.BrokerNotAvailable);
        }
    }

    /// <returns>Nothing when the call has failed.</returns>
    private async Task<ReadOnlyMemory<byte>> CallAsync(NodeId broker, Asked[] rows)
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

    private static ReadOnlyMemory<byte> Write(Asked[] rows)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        foreach (var asked in rows) asked.Row.Write(ref writer);
        writer.Complete();
        return output.WrittenMemory;
    }

    private static List<TRow> Read(ReadOnlyMemory<byte> request)
    {
        var reader = new KafkaReader(request);
        var rows = new List<TRow>();
        while (reader.Remaining > 0) rows.Add(TRow.Read(ref reader));
        return rows;
    }

    private async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(PeerIdentity from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        var errors = await Task.WhenAll(Read(request).ConvertAll(ServeAsync));
        var answer = new byte[errors.Length * sizeof(short)];
        for (var i = 0; i < errors.Length; i++) BinaryPrimitives.WriteInt16BigEndian(answer.AsSpan(i * sizeof(short)), (short)errors[i]);
        return answer;
    }

    private async Task<ErrorCode> ServeAsync(TRow row)
    {
        try
        {
            return await serve(row).WaitAsync(TimeSpan.FromSeconds(PatienceSeconds), time);
        }
        catch (TimeoutException)
        {
            return ErrorCode.RequestTimedOut;
        }
    }

    private readonly record struct Asked(TRow Row, TaskCompletionSource<ErrorCode> Outcome);

    /// <summary>The rows that wait for one broker, and how many senders take from them.</summary>
    private sealed class Lane
    {
        private readonly Lock _lock = new();
        private readonly Queue<Asked> _waiting = new();
        private int _senders;

        /// <returns>True when the caller has become a sender.</returns>
        internal bool Add(in Asked asked)
        {
            lock (_lock)
            {
                _waiting.Enqueue(asked);
                if (_senders == CallsMax) return false;
                _senders++;
                return true;
            }
        }

        /// <summary>The rows of the next call; null when there are none, and the caller is a sender no more.</summary>
        internal Asked[]? TakeOrRelease()
        {
            lock (_lock)
            {
                if (_waiting.Count == 0)
                {
                    _senders--;
                    return null;
                }

                var rows = new Asked[Math.Min(_waiting.Count, RowsMax)];
                for (var i = 0; i < rows.Length; i++) rows[i] = _waiting.Dequeue();
                return rows;
            }
        }
    }
}
