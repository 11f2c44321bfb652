using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Load;

/// <summary>Generates no load.</summary>
internal sealed class IdleLoad : ILoad
{
    public long Records => 0;

    public Latencies Latencies { get; } = new();

    public Task DriveAsync(TimeSpan duration) => Task.Delay(duration);

    public Task<long> VerifyAsync() => Task.FromResult(0L);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
