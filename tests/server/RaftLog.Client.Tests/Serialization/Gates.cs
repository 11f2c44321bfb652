using System.Collections.Concurrent;

namespace RaftLog.Client.Tests.Serialization;

/// <summary>Holds up an async serializer or deserializer at chosen values, as a slow schema registry would.</summary>
internal sealed class Gates
{
    private readonly ConcurrentDictionary<string, (TaskCompletionSource Reached, TaskCompletionSource Opened)> _gates =
        new();

    internal Gates(params string[] closed)
    {
        foreach (var value in closed)
            _gates[value] = (new(TaskCreationOptions.RunContinuationsAsynchronously), new());
    }

    internal Task PassAsync(string value)
    {
        if (!_gates.TryGetValue(value, out var gate))
            return Task.CompletedTask;
        gate.Reached.TrySetResult();
        return gate.Opened.Task;
    }

    internal Task WhenReachedAsync(string value) => _gates[value].Reached.Task;

    internal void Open(string value) => _gates[value].Opened.SetResult();

    internal void Fail(string value, Exception failure) => _gates[value].Opened.SetException(failure);
}
