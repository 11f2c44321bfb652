using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Client;

/// <summary>Creates the exception for using a disposed client, producer or consumer.</summary>
internal static class Disposal
{
    /// <exception cref="ObjectDisposedException">The object is disposed.</exception>
    internal static void ThrowIf([DoesNotReturnIf(true)] bool isDisposed, Type type)
    {
        if (isDisposed)
            throw Of(type);
    }

    /// <exception cref="ObjectDisposedException">The client is disposed.</exception>
    internal static void ThrowIfClient([DoesNotReturnIf(true)] bool isDisposed)
    {
        if (isDisposed)
            throw OfClient();

        static ObjectDisposedException OfClient() => new("RaftLog.Client.RaftLogClient");
    }

    /// <summary>
    /// The message mentions the client, because disposing a client also disposes its producers and consumers.
    /// </summary>
    internal static ObjectDisposedException Of(Type type) =>
        new(type.FullName, "This object, or the RaftLogClient that created it, was disposed.");
}
