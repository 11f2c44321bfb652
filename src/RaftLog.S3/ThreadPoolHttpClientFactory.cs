using System.Net;
using Amazon.Runtime;

namespace RaftLog.S3;

/// <summary>Creates HTTP clients that keep the SDK off the broker's socket threads.</summary>
/// <remarks>
/// The broker completes socket operations inline, and the SDK parses XML responses with blocking reads. On a socket
/// thread, such a read waits for that same thread, and stalls all its connections until the request times out.
/// </remarks>
internal sealed class ThreadPoolHttpClientFactory : HttpClientFactory
{
    public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
        new(new BufferingHandler()) { Timeout = Timeout.InfiniteTimeSpan };

    private sealed class BufferingHandler()
        : DelegatingHandler(
            new SocketsHttpHandler { AllowAutoRedirect = false, ConnectTimeout = TimeSpan.FromSeconds(5) }
        )
    {
        private const int DocumentBytesMax = 64 << 20;

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            try
            {
                // The SDK does not parse a range of an object, so a range needs no buffer.
                var response = await base.SendAsync(request, cancellationToken);
                if (response.StatusCode != HttpStatusCode.PartialContent)
                    await response.Content.LoadIntoBufferAsync(DocumentBytesMax, cancellationToken);
                return response;
            }
            finally
            {
                await Task.Yield();
            }
        }
    }
}
