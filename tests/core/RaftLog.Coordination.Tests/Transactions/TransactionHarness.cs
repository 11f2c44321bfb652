using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Transactions;

/// <summary>A transaction state machine with a serialized log, a clock, and its requested markers.</summary>
internal sealed class TransactionHarness
{
    internal const string Id = "tx";
    internal const int TimeoutMs = 60_000;

    private long _spareId = 100;

    internal TransactionHarness(params TransactionRecord[] records)
    {
        Log = [.. records.Select(static record => TransactionRecordCodec.Write(record))];
        Load(term: 1);
    }

    internal TransactionMachine Machine { get; private set; } = new();

    internal List<(byte[] Key, byte[]? Value)> Log { get; }

    internal Queue<MarkerWriteRequest> Orders { get; } = [];

    internal DecisionTime Now { get; set; } = new(1_700_000_000_000, 0);

    internal StoredTransaction Stored => Assert.IsType<StoredTransaction>(Machine.Find(Id));

    /// <summary>Replaces the state machine with one loaded from the log, and checks that their states match.</summary>
    internal void Load(int term, Branch? branch = null)
    {
        var before = Machine;
        Machine = new TransactionMachine { Branch = branch };
        foreach (var (key, value) in Log)
            Machine.Replay(Assert.NotNull(TransactionRecordCodec.Read(key, value)));
        foreach (var (id, stored) in before.All)
        {
            var loaded = Assert.IsType<StoredTransaction>(Machine.Find(id));
            Assert.Equal(stored.Partitions.ToList(), loaded.Partitions.ToList());
            Assert.Equal(stored, loaded with { Partitions = stored.Partitions });
        }

        Orders.Clear();
        Take(Machine.BeginLeading(new Term(term), Now));
    }

    internal RecordedRequest Ask(TransactionRequest request)
    {
        var asked = new RecordedRequest();
        Take(Machine.Decide(asked, request, Now));
        return asked;
    }

    internal RecordedRequest Init(ProducerIdentity? producer = null) =>
        Ask(new InitProducer(Id, producer ?? ProducerIdentity.None, TimeoutMs) { SpareProducerId = _spareId++ });

    internal RecordedRequest Join(ProducerIdentity producer, int partition = 0, bool adds = true) =>
        Ask(new JoinTransaction(Id, producer, [new("t", partition)], adds));

    internal RecordedRequest End(ProducerIdentity producer, bool commits, bool isV2) =>
        Ask(new EndTransaction(Id, producer, commits, isV2) { SpareProducerId = _spareId++ });

    /// <summary>A new producer with an ongoing transaction.</summary>
    internal ProducerIdentity Begin() => Join(Init().Given).Given;

    internal MarkerWriteRequest WriteMarkers()
    {
        var order = Orders.Dequeue();
        Take(Machine.DecideMarkersWritten(order, Now));
        return order;
    }

    internal void Pass(long ms)
    {
        Now = Now with { UnixMs = Now.UnixMs + ms, UptimeMs = Now.UptimeMs + ms };
        while (Machine.NextTimerMs <= Now.UptimeMs)
            Take(Machine.DecideNextTimer(Now));
    }

    private void Take(TransactionDecision decision)
    {
        foreach (var record in decision.Records)
            Log.Add(TransactionRecordCodec.Write(record));
        foreach (var order in decision.Markers)
            Orders.Enqueue(order);
        foreach (var (ticket, response) in decision.Responses)
        {
            Assert.Null(((RecordedRequest)ticket).Answer);
            ((RecordedRequest)ticket).Answer = (TransactionResponse)response;
        }
    }

    /// <summary>A request and its response, once there is one.</summary>
    internal sealed class RecordedRequest : IRequestHandle
    {
        internal TransactionResponse? Answer { get; set; }

        internal ErrorCode? Error => Answer?.Error;

        /// <summary>The producer id and epoch in the response, which must be successful.</summary>
        internal ProducerIdentity Given
        {
            get
            {
                Assert.Equal(ErrorCode.None, Error);
                return Answer!.Producer; // the assertion implies a response
            }
        }
    }
}
