using System.Runtime.CompilerServices;
using RaftLog.Client;

namespace RaftLog.ClientLoads;

internal sealed class RaftLogContender : IContender
{
    private readonly RaftLogClient _client;
    private readonly Producer<byte[]?, byte[]> _producer;
    private readonly LoadOptions _options;

    internal RaftLogContender(LoadOptions options)
    {
        _options = options;
        _client = new RaftLogClient(options.Bootstrap);
        _producer = _client.CreateProducer<byte[]?, byte[]>(
            new() { Linger = options.Linger, BatchBytes = LoadOptions.BatchBytes }
        );
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask EnqueueAsync(byte[] value) => await _producer.EnqueueAsync(_options.Topic, null, value);

    public Task FlushAsync() => _producer.FlushAsync();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(byte[] value) => await _producer.SendAsync(_options.Topic, null, value);

    public async Task ReadAsync(Func<byte[], bool> take)
    {
        await using var reader = _client.CreateReader<byte[], byte[]>(_options.Topic);
        await foreach (var record in reader.ReadAsync(Position.Earliest))
        {
            if (!take(record.Value!))
                return;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _producer.DisposeAsync();
        await _client.DisposeAsync();
    }
}
