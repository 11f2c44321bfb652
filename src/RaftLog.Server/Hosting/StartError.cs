using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Hosting;

/// <summary>Converts storage failures at startup into a <c>BrokerStartException</c> with a clear message.</summary>
internal static class StartError
{
    /// <exception cref="BrokerStartException">The action failed for a reason that an operator can fix.</exception>
    internal static T Wrap<T>(Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception e) when (e is DataDirectoryException or StateJournalCorruptException or DiskException)
        {
            throw new BrokerStartException(e.Message, e);
        }
    }

    /// <inheritdoc cref="Wrap{T}"/>
    internal static void Wrap(Action action) =>
        Wrap(() =>
        {
            action();
            return true;
        });
}
