using System.Runtime.CompilerServices;

namespace RaftLog.Client.Hosting;

/// <summary>
/// Owns the producer for one pair of types, and gives each service scope, such as a handler's attempt or a web request,
/// its own flush scope. Singletons get the shared scope. Thread-safe.
/// </summary>
/// <param name="producer">The producer.</param>
/// <param name="root">The provider that resolves singletons.</param>
internal sealed class InjectedProducers<TKey, TValue>(Producer<TKey, TValue> producer, IServiceProvider root)
    : IAsyncDisposable
{
    private readonly Producer<TKey, TValue> _shared = producer.Borrow();
    private readonly ConditionalWeakTable<IServiceProvider, Producer<TKey, TValue>> _scoped = [];

    internal Producer<TKey, TValue> For(IServiceProvider scope) =>
        scope == root ? _shared : _scoped.GetValue(scope, _ => producer.CreateFlushScope());

    public ValueTask DisposeAsync() => producer.DisposeAsync();
}
