/**
 * Power cuts, stalls and failed writes under real server processes. The tests need root, FUSE and loop devices.
 *
 * <p>A {@code Deployment} has three {@code Host}s. Each host has one {@code Disk}, and one {@code Member} of each
 * replica set. {@code PowerCutTest} draws {@code Round}s from a seed, and {@code RoundRunner} applies and checks them.
 * {@code DiskTest} shows that the disk loses what a real one may lose, and nothing else.
 */
package io.ostraka.acceptance.power;
