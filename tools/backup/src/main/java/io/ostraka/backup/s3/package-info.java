/** Stores an archive in S3-compatible storage. Only this package uses the AWS SDK. */
package io.ostraka.backup.s3;
