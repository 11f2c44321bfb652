namespace RaftLog.Server.Tests;

/// <summary>One default broker for the tests of a class that need only their own topics and connections.</summary>
public sealed class SharedBroker : IAsyncLifetime
{
    private int _topics;

    internal TestBroker Broker { get; private set; } = null!; // started before the first test

    internal string NewTopicName() => $"t{Interlocked.Increment(ref _topics)}";

    public async ValueTask InitializeAsync() => Broker = await TestBroker.StartAsync();

    public ValueTask DisposeAsync() => Broker.DisposeAsync();
}
