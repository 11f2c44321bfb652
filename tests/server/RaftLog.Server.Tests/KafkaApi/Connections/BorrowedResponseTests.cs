using System.Buffers;
using RaftLog.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

/// <summary>Responses that send records without copying, and are larger than all socket buffers together.</summary>
public sealed class BorrowedResponseTests
{
    private const int RecordsBytes = 64 << 20;

    [Fact]
    public async Task Records_are_borrowed_until_they_are_sent()
    {
        var lender = new BorrowedRecordsHandler();
        await using var broker = await StartAsync(lender);
        using var client = await broker.ConnectAsync();
        await client.SendAsync(new FetchRequest(), 11);
        await broker.Metrics.WaitForAsync(static metrics => !metrics.Answered.IsEmpty);
        Assert.Equal(0, lender.Returns);

        var records = Assert
            .Single(Assert.Single((await client.ReadAsync<FetchResponse>()).Responses).Partitions)
            .Records.Bytes;

        Assert.Equal(RecordsBytes, records.Length);
        Assert.Equal(-1, records.Span.IndexOfAnyExcept((byte)'r'));
        await lender.Returned;
        Assert.NotNull(
            await client.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = [] }, 9)
        );
        Assert.Equal(1, lender.Returns);
    }

    [Fact]
    public async Task Records_of_a_disconnected_client_are_released_once()
    {
        var lender = new BorrowedRecordsHandler();
        await using (var broker = await StartAsync(lender))
        {
            using var client = await broker.ConnectAsync();
            await client.SendAsync(new FetchRequest(), 11);
            await client.SendAsync(new FetchRequest(), 11);
            await broker.Metrics.WaitForAsync(static metrics => !metrics.Answered.IsEmpty);

            client.Dispose();

            await lender.Returned;
            await broker.Metrics.WaitForAsync(static metrics => !metrics.Ends.IsEmpty);
        }

        Assert.Equal(lender.Loans, lender.Returns);
    }

    private static Task<TestBroker> StartAsync(BorrowedRecordsHandler lender) =>
        TestBroker.StartAsync(
            new TestBrokerOptions { HandlerOf = api => api.Key == ApiKey.Fetch ? lender : api.Handler }
        );

    /// <summary>
    /// Responds to every fetch with the same buffer, and overwrites the buffer when a response releases it.
    /// </summary>
    private sealed class BorrowedRecordsHandler : IRequestHandler, IRecordsSource, IDisposable
    {
        private readonly byte[] _records = Enumerable.Repeat((byte)'r', RecordsBytes).ToArray();
        private readonly TaskCompletionSource _returned = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _loans;
        private int _returns;

        internal int Loans => Volatile.Read(ref _loans);

        internal int Returns => Volatile.Read(ref _returns);

        internal Task Returned =>
            _returned.Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

        public int Length => RecordsBytes;

        public void Handle(RequestContext context, IWireMessage request)
        {
            Interlocked.Increment(ref _loans);
            var topic = new FetchResponse.FetchableTopicResponse { Topic = "t" };
            topic.Partitions.Add(new FetchResponse.PartitionData { Records = new WireRecords(this) });
            var response = new FetchResponse();
            response.Responses.Add(topic);
            context.Respond(response, this);
        }

        public IWireMessage? BuildErrorResponse(RequestContext context, IWireMessage request, ErrorCode error) => null;

        public void WriteTo(IBufferWriter<byte> output) =>
            Assert.IsType<GatheringWriter>(output).WriteReference(_records);

        public void Dispose()
        {
            Array.Fill(_records, (byte)0xDD);
            Interlocked.Increment(ref _returns);
            _returned.TrySetResult();
        }
    }
}
