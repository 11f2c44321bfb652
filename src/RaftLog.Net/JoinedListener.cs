using System.Net;
using Microsoft.AspNetCore.Connections;

namespace RaftLog.Net;

/// <summary>
/// Combines several listeners into one that accepts connections from any of them, until all have stopped.
/// </summary>
/// <param name="listeners">At least one listener. The first provides the reported endpoint.</param>
internal sealed class JoinedListener(IReadOnlyList<IConnectionListener> listeners) : IConnectionListener
{
    private readonly List<Source> _open = [.. listeners.Select(static l => new Source(l))];

    public EndPoint EndPoint => listeners[0].EndPoint;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (_open.Count > 0)
        {
            var accepted = await Task.WhenAny(
                _open.Select(s => s.Next ??= s.Listener.AcceptAsync(cancellationToken).AsTask())
            );
            // Find does not return null: WhenAny returned the task of one of these listeners.
            var source = _open.Find(s => s.Next == accepted)!;
            _open.Remove(source);
            if (await accepted is not { } connection)
                continue;

            // Move this listener to the end, so that a busy address cannot starve the others.
            source.Next = null;
            _open.Add(source);
            return connection;
        }

        return null;
    }

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        foreach (var listener in listeners)
            await listener.UnbindAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var listener in listeners)
            await listener.DisposeAsync();
    }

    private sealed class Source(IConnectionListener listener)
    {
        internal IConnectionListener Listener => listener;

        /// <summary>The pending accept, which is kept when another listener completes first.</summary>
        internal Task<ConnectionContext?>? Next { get; set; }
    }
}
