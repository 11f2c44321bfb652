using System.Buffers;
using System.Text;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>The requests on one connection that await a response. Thread-safe.</summary>
internal sealed class PendingCalls
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, TaskCompletionSource<ReadOnlyMemory<byte>>> _calls = [];
    private ulong _lastId;
    private string? _ended;

    /// <summary>If no request is pending, stops accepting requests and returns true.</summary>
    internal bool TryEnd()
    {
        lock (_gate)
        {
            if (_calls.Count > 0)
                return false;
            _ended ??= "";
            return true;
        }
    }

    /// <summary>Registers a request. Returns null if the connection no longer accepts requests.</summary>
    internal Task<ReadOnlyMemory<byte>>? TryAdd(out ulong id)
    {
        var completion = new TaskCompletionSource<ReadOnlyMemory<byte>>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        lock (_gate)
        {
            id = ++_lastId;
            if (_ended is not null)
                return null;
            _calls.Add(id, completion);
        }

        return completion.Task;
    }

    /// <summary>Unregisters a request. A late response is ignored.</summary>
    internal void Remove(ulong id)
    {
        lock (_gate)
            _calls.Remove(id);
    }

    /// <summary>Completes a request with its response.</summary>
    internal void Complete(ulong id, bool failed, in ReadOnlySequence<byte> response)
    {
        TaskCompletionSource<ReadOnlyMemory<byte>>? completion;
        lock (_gate)
        {
            if (!_calls.Remove(id, out completion))
                return;
        }

        if (failed)
            completion.TrySetException(new PeerCallException(Encoding.UTF8.GetString(response)));
        else
            completion.TrySetResult(response.ToArray());
    }

    /// <summary>Fails all pending requests and rejects new ones.</summary>
    internal void FailAll(string reason)
    {
        List<TaskCompletionSource<ReadOnlyMemory<byte>>> failed;
        lock (_gate)
        {
            _ended = reason;
            failed = [.. _calls.Values];
            _calls.Clear();
        }

        foreach (var completion in failed)
            completion.TrySetException(new PeerCallException(reason));
    }
}
