namespace RaftLog.Client.Connections.Security;

/// <summary>Calls the application's certificate callbacks.</summary>
internal static class TlsProviders
{
    /// <summary>
    /// Calls the certificate callbacks, and returns a copy of the options that holds the returned certificates.
    /// </summary>
    /// <param name="tls">The options.</param>
    /// <param name="address">The broker, for messages.</param>
    /// <param name="ct">Cancelled at the connect timeout.</param>
    /// <exception cref="CallFailedException">
    /// A callback failed or timed out. The next connection calls it again.
    /// </exception>
    internal static async Task<TlsOptions> ResolveAsync(TlsOptions tls, BrokerAddress address, CancellationToken ct)
    {
        if (tls.CaProvider is { } authorities)
            tls = tls with
            {
                CaCertificates = await CallAsync(authorities, nameof(tls.CaProvider), address, ct)
                    .ConfigureAwait(false),
            };
        if (tls.CertificateProvider is { } own)
            tls = tls with
            {
                Certificate = await CallAsync(own, nameof(tls.CertificateProvider), address, ct).ConfigureAwait(false),
            };
        return tls;
    }

    private static async Task<T> CallAsync<T>(
        Func<CancellationToken, ValueTask<T>> provider,
        string option,
        BrokerAddress address,
        CancellationToken ct
    )
    {
        T result;
        try
        {
            // Run on the thread pool and enforce the timeout here, because the callback may block or ignore
            // cancellation.
            result = await Task.Run(() => provider(ct).AsTask(), ct).WaitAsync(ct).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Do not quote the exception's message, because it may contain a secret.
            throw Failure(
                ct.IsCancellationRequested ? "did not return within ConnectTimeout" : $"failed with {e.GetType().Name}",
                e
            );
        }

        // Reject null, which would silently select the system trust store or omit the client certificate.
        return result ?? throw Failure("returned null", null);

        CallFailedException Failure(string operation, Exception? cause) =>
            new(
                new Problem(ErrorCode.NetworkException, address.ToString(), $"Tls.{option} {operation}.", cause),
                mayHaveArrived: false
            );
    }
}
