using System.Security.Cryptography.X509Certificates;
using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Tests.ObjectStores;

public class HttpStoreTests
{
    /// <summary>The input whose CRC-32C is the published check value E3069283.</summary>
    private static readonly byte[] Digits = "123456789"u8.ToArray();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("s3", "x-amz-checksum-crc32c", "4waSgw==")]
    [InlineData("azure", "Content-MD5", "JfnnlDI7RTiF9RgfG2JNCw==")]
    public async Task An_upload_has_the_checksum_that_object_lock_requires(string api, string header, string value)
    {
        await using var mock = await MockStore.StartAsync();

        await mock.Connect(api).PutAsync("key", Digits, Token);

        Assert.Equal(value, Assert.Single(mock.Requests)[header]);
    }

    [Fact]
    public async Task A_store_that_rejects_the_crc_gets_md5_from_then_on()
    {
        await using var mock = await MockStore.StartAsync(static context =>
            context.Request.Headers.ContentMD5.Count > 0
                ? Task.CompletedTask
                : MockStore.FailAsync(context, 400, "MissingContentMD5")
        );
        var store = mock.Connect("s3");

        await store.PutAsync("first", Digits, Token);
        await store.PutAsync("second", Digits, Token);

        Assert.Equal(
            [null, "JfnnlDI7RTiF9RgfG2JNCw==", "JfnnlDI7RTiF9RgfG2JNCw=="],
            mock.Requests.Select(static headers => headers.GetValueOrDefault("Content-MD5"))
        );
    }

    [Theory]
    [InlineData("s3")]
    [InlineData("azure")]
    public async Task An_html_page_is_neither_an_empty_listing_nor_a_finished_upload(string api)
    {
        await using var mock = await MockStore.StartAsync(static context =>
        {
            (context.Response.StatusCode, context.Response.ContentType) = (200, "text/html; charset=utf-8");
            return context.Response.Body.WriteAsync("<html><body>Sign in</body></html>"u8.ToArray()).AsTask();
        });
        var store = mock.Connect(api);

        ObjectStoreException[] errors =
        [
            await Assert.ThrowsAsync<ObjectStoreException>(() => store.ListAsync("", Token)),
            await Assert.ThrowsAsync<ObjectStoreException>(() => store.PutAsync("key", Digits, Token)),
        ];

        Assert.All(errors, static error => Assert.Contains("HTML page", error.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("s3", 200, null)]
    [InlineData("s3", 206, "bytes 0-8/9")]
    [InlineData("azure", 200, null)]
    [InlineData("azure", 206, "bytes 0-8/9")]
    public async Task Another_range_than_the_requested_one_is_a_fault_of_the_store(
        string api,
        int status,
        string? range
    )
    {
        await using var mock = await MockStore.StartAsync(context =>
        {
            (context.Response.StatusCode, context.Response.ContentLength) = (status, Digits.Length);
            (context.Response.Headers.ContentRange, context.Response.Headers.ETag) = (range, "\"1\"");
            return context.Response.Body.WriteAsync(Digits).AsTask();
        });
        var (store, whole) = (mock.Connect(api), new byte[Digits.Length]);

        await store.ReadAsync("key", 0, whole, Token);
        var error = await Assert.ThrowsAsync<ObjectStoreException>(() => store.ReadAsync("key", 3, new byte[3], Token));

        Assert.Equal(Digits, whole);
        Assert.Equal((true, false), (error.IsPermanent, error.IsBadObject));
        Assert.Contains("requested range", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3", "NoSuchKey")]
    [InlineData("azure", "BlobNotFound")]
    public async Task A_listing_that_is_taken_for_an_object_names_the_endpoint(string api, string code)
    {
        await using var mock = await MockStore.StartAsync(context => MockStore.FailAsync(context, 404, code));

        var error = await Assert.ThrowsAsync<ObjectStoreException>(() => mock.Connect(api).ListAsync("a/", Token));

        Assert.False(error.IsBadObject);
        Assert.Contains("tiering.endpoint", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_upload_names_the_kms_key()
    {
        await using var mock = await MockStore.StartAsync();

        await mock.Connect("s3", kmsKeyId: "alias/raftlog").PutAsync("key", Digits, Token);

        var headers = Assert.Single(mock.Requests);
        Assert.Equal("aws:kms", headers["x-amz-server-side-encryption"]);
        Assert.Equal("alias/raftlog", headers["x-amz-server-side-encryption-aws-kms-key-id"]);
    }

    [Theory]
    [InlineData("s3", 503, "SlowDown", false, "HTTP 503")]
    [InlineData("s3", 500, "InternalError", false, "HTTP 500")]
    [InlineData("s3", 429, "TooManyRequests", false, "HTTP 429")]
    [InlineData("s3", 400, "RequestTimeout", false, "HTTP 400")]
    [InlineData("s3", 400, "KMS.DisabledException", true, "tiering.kmsKeyId")]
    [InlineData("s3", 403, "RequestTimeTooSkewed", true, "clock")]
    [InlineData("s3", 403, "InvalidObjectState", true, "is archived")]
    [InlineData("s3", 404, "NoSuchBucket", true, "tiering.url")]
    [InlineData("azure", 503, "ServerBusy", false, "ServerBusy")]
    [InlineData("azure", 403, "AuthenticationFailed", true, "tiering.secretKey")]
    [InlineData("azure", 404, "ContainerNotFound", true, "tiering.url")]
    public async Task A_failed_request_is_sent_once_and_classified(
        string api,
        int status,
        string code,
        bool isPermanent,
        string advice
    )
    {
        await using var mock = await MockStore.StartAsync(context => MockStore.FailAsync(context, status, code));

        var error = await Assert.ThrowsAsync<ObjectStoreException>(() => mock.Connect(api).DeleteAsync("key", Token));

        Assert.Equal((1, isPermanent, false), (mock.Requests.Count, error.IsPermanent, error.IsBadObject));
        Assert.Contains(advice, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3")]
    [InlineData("azure")]
    public async Task A_download_reports_progress_and_a_reset_during_it_is_transient(string api)
    {
        var progressed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isReading = false;
        await using var mock = await MockStore.StartAsync(async context =>
        {
            // Azure's SDK may resume the download with another range.
            if (Volatile.Read(ref isReading))
            {
                context.Abort();
                return;
            }

            (context.Response.StatusCode, context.Response.ContentLength) = (206, 100);
            context.Response.Headers.ContentRange = "bytes 0-99/100";
            context.Response.Headers.ETag = "\"1\"";
            Volatile.Write(ref isReading, true);
            await context.Response.Body.WriteAsync(Digits);
            await progressed.Task;
            context.Abort();
        });
        TransferProgress.Current = () => _ = Volatile.Read(ref isReading) && progressed.TrySetResult();

        var error = await Assert.ThrowsAsync<ObjectStoreException>(() =>
            mock.Connect(api).ReadAsync("key", 0, new byte[100], Token)
        );

        Assert.False(error.IsPermanent, error.Message);
    }

    [Theory]
    [InlineData("s3")]
    [InlineData("azure")]
    public async Task An_upload_reports_progress_throughout(string api)
    {
        await using var mock = await MockStore.StartAsync();
        var reports = 0;
        TransferProgress.Current = () => Interlocked.Increment(ref reports);

        await mock.Connect(api).PutAsync("key", new byte[8 << 20], Token);

        Assert.InRange(reports, 64, int.MaxValue);
    }

    [Theory]
    [InlineData("s3")]
    [InlineData("azure")]
    public async Task A_private_ca_is_trusted_only_if_it_is_configured_and_only_for_its_hosts(string api)
    {
        using var authority = new CertificateFolder();
        using var other = new CertificateFolder();
        using var certificate = authority.IssueLoaded("store", "127.0.0.1");
        using var misnamed = authority.IssueLoaded("misnamed", "store.invalid");
        await using var mock = await MockStore.StartAsync(certificate: certificate);
        await using var misnamedMock = await MockStore.StartAsync(certificate: misnamed);

        await mock.Connect(api, Trust(authority)).PutAsync("key", Digits, Token);

        foreach (
            var store in new[]
            {
                mock.Connect(api),
                mock.Connect(api, Trust(other)),
                misnamedMock.Connect(api, Trust(authority)),
            }
        )
        {
            var error = await Assert.ThrowsAsync<ObjectStoreException>(() => store.PutAsync("key", Digits, Token));
            Assert.Contains("tiering.caFile", error.Message, StringComparison.Ordinal);
        }

        static X509Certificate2Collection Trust(CertificateFolder folder) =>
            CertificateLoader.LoadPem(File.ReadAllText(folder.CaFile));
    }
}
