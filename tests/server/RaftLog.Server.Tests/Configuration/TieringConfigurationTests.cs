using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.Tests.Configuration;

public class TieringConfigurationTests
{
    [Theory]
    [InlineData("url=s3://b accessKeyFile=a secretKeyFile=s roleArn=r kmsKeyId=k caFile=c", null)]
    [InlineData("url=s3://b ambientCredentials=true roleArn=r", null)]
    [InlineData("url=azure://a/c/p secretKeyFile=s", null)]
    [InlineData("url=azure://a/c sasTokenFile=s", null)]
    [InlineData("url=azure://a/c ambientCredentials=true", null)]
    [InlineData("url=azure://a secretKey=s", "azure://account/container/prefix")]
    [InlineData("url=azure://a/c", "needs credentials")]
    [InlineData("url=s3://b accessKeyFile=a", "needs credentials")]
    [InlineData("url=azure://a/c secretKey=s kmsKeyId=k", "must be s3://")]
    [InlineData("url=s3://b sasTokenFile=s", "must be azure://")]
    [InlineData("url=file:///b caFile=c", "must be s3://bucket/prefix or azure://")]
    [InlineData("url=azure://a/c ambientCredentials=true endpoint=http://127.0.0.1/a", "must begin with https://")]
    [InlineData("url=azure://a/c ambientCredentials=true sasTokenFile=s", "cannot be combined with a configured key")]
    [InlineData("url=azure://a/c secretKey=k sasTokenFile=s", "cannot be combined with an account key")]
    [InlineData("url=s3://b accessKey=a accessKeyFile=a secretKey=s", "cannot be combined with tiering.accessKey")]
    public void The_credentials_must_suit_the_store(string settings, string? error)
    {
        var errors = Load.Set([.. settings.Split(' ').Select(static each => $"tiering.{each}")]).Lines();

        if (error is null)
            Assert.Empty(errors);
        else
            Assert.Contains(error, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3://bucket", "", "bucket", "")]
    [InlineData("s3://bucket/a/b/", "", "bucket", "a/b/")]
    [InlineData("azure://account/container/a", "account", "container", "a/")]
    public void A_url_has_an_optional_prefix(string text, string account, string bucket, string prefix)
    {
        var url = StoreUrl.Parse(text);

        Assert.Equal((account, bucket, prefix), (url.Account, url.Bucket, url.Path));
    }

    [Fact]
    public void A_secret_follows_its_file_and_outlasts_it()
    {
        var path = Path.GetTempFileName();
        Assert.Throws<BrokerStartException>(() => new ReloadedSecret("key", path, NullLogger.Instance));
        File.WriteAllText(path, "old\n");
        var secret = new ReloadedSecret("key", path, NullLogger.Instance);
        Assert.Equal("old", secret.Reload());

        File.WriteAllText(path, "new\n");
        Assert.Equal("new", secret.Reload());
        File.WriteAllText(path, "");
        Assert.Equal("new", secret.Reload());
        File.Delete(path);
        Assert.Equal("new", secret.Reload());
    }
}
