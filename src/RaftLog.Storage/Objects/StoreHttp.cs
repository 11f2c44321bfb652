using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RaftLog.Storage.Objects;

/// <summary>The HTTP transport and error rules that the S3 and Azure stores share.</summary>
public static class StoreHttp
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    /// <summary>Creates a client without a timeout, for a store and its token service.</summary>
    /// <param name="authorities">The CAs to trust in addition to the system's; null for none.</param>
    public static HttpClient CreateClient(X509Certificate2Collection? authorities)
    {
        var sockets = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            ConnectCallback = StoreConnectionStream.ConnectAsync,
        };
        if (authorities is not null)
            sockets.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                errors == SslPolicyErrors.None
                || (
                    errors == SslPolicyErrors.RemoteCertificateChainErrors
                    && IsIssuedBy(authorities, certificate, chain)
                );
        return new(new BufferingHandler(sockets)) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <summary>Returns a request body that does not copy an array.</summary>
    public static MemoryStream BodyOf(ReadOnlyMemory<byte> content) =>
        MemoryMarshal.TryGetArray(content, out var bytes) && bytes.Array is { } array
            ? new MemoryStream(array, bytes.Offset, bytes.Count, writable: false)
            : new MemoryStream(content.ToArray());

    /// <summary>True if a request that got this status would get the same status again.</summary>
    public static bool IsPermanent(HttpStatusCode status) =>
        status
            is (>= HttpStatusCode.MultipleChoices and < HttpStatusCode.InternalServerError)
                and not (HttpStatusCode.RequestTimeout or HttpStatusCode.Conflict or HttpStatusCode.TooManyRequests)
                or HttpStatusCode.NotImplemented;

    /// <summary>Creates the exception for a key that the store does not find. Every folder can be listed.</summary>
    public static ObjectStoreException NotFound(string key) =>
        key is "" or [.., '/']
            ? ObjectStoreException.BrokenContract("treats a listing as a request for an object")
            : ObjectStoreException.Missing(key);

    /// <summary>Creates the exception for a request that got no usable response.</summary>
    /// <param name="store">The store's name, which begins a sentence.</param>
    /// <param name="failure">The SDK's exception.</param>
    public static ObjectStoreException Unreachable(string store, Exception failure) =>
        failure.GetBaseException() as ObjectStoreException
        ?? HandshakeFailure(store, failure)
        ?? new(
            $"{store} cannot be reached: {failure.GetBaseException().Message.TrimEnd('.')}. Check tiering.endpoint and the network.",
            failure
        );

    /// <summary>Creates the exception for a rejected server certificate; null for any other failure.</summary>
    public static ObjectStoreException? HandshakeFailure(string server, Exception failure) =>
        failure.GetBaseException() is AuthenticationException cause
            ? new(
                $"The TLS handshake with {server} failed: {cause.Message.TrimEnd('.')}. For a private CA, set tiering.caFile. The certificate must be valid for the server's host name.",
                failure
            )
            {
                IsPermanent = true,
            }
            : null;

    private static bool IsIssuedBy(
        X509Certificate2Collection authorities,
        X509Certificate? certificate,
        X509Chain? presented
    )
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        chain.ChainPolicy.ExtraStore.AddRange(presented?.ChainPolicy.ExtraStore ?? []);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        return certificate is X509Certificate2 leaf && chain.Build(leaf);
    }

    /// <summary>HTTP lets a server ignore a range. Its bytes would then look like a corrupt object.</summary>
    private static bool HasOtherRange(HttpRequestMessage request, HttpResponseMessage response)
    {
        var range = request.Headers.TryGetValues("x-ms-range", out var values)
            ? RangeHeaderValue.Parse(values.First())
            : request.Headers.Range;
        if (!response.IsSuccessStatusCode || range?.Ranges.First().From is not { } position)
            return false;
        return response.Content.Headers.ContentRange is { } returned
            ? returned.From != position
            : response.StatusCode != HttpStatusCode.PartialContent && position > 0;
    }

    /// <summary>
    /// Downloads documents in advance, because the SDKs parse them with blocking reads. Rejects the responses that the
    /// SDKs would misread.
    /// </summary>
    private sealed class BufferingHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        private const int DocumentBytesMax = 64 << 20;

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            // A range of an object is not parsed, so it needs no buffer.
            var response = await base.SendAsync(request, cancellationToken);
            if (response.StatusCode != HttpStatusCode.PartialContent)
                await response.Content.LoadIntoBufferAsync(DocumentBytesMax, cancellationToken);

            // The SDKs would take a login page for an empty listing or a finished upload.
            var isHtml =
                response is
                {
                    StatusCode: HttpStatusCode.OK,
                    Content.Headers: { ContentType.MediaType: "text/html", ContentLength: > 0 }
                };
            if (!isHtml && !HasOtherRange(request, response))
                return response;
            response.Dispose();
            throw isHtml
                ? new HttpRequestException("the response is an HTML page, as from a proxy or a web server")
                : ObjectStoreException.BrokenContract("does not return the requested range of an object");
        }
    }
}
